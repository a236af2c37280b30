//! Reuses the results of slow scans, and renews them in the background.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::http::problem::Problem;

/// A faster scan is never reused.
const SLOW: Duration = Duration::from_millis(100);

/// Keeps `RESULTS_MAX` results. The oldest makes room.
pub(crate) struct Recent<T, const RESULTS_MAX: usize = 16>(Mutex<Vec<Kept<T>>>);

struct Kept<T> {
    key: String,
    value: Arc<T>,
    made_at: Instant,
    is_renewing: bool,
}

impl<T, const RESULTS_MAX: usize> Default for Recent<T, RESULTS_MAX> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T: Send + Sync + 'static, const RESULTS_MAX: usize> Recent<T, RESULTS_MAX> {
    /// A result younger than `max_age`, or else that of `scan`. One past a tenth of that age is also renewed.
    pub(crate) async fn get(
        self: &Arc<Self>,
        key: String,
        max_age: Duration,
        scan: impl Future<Output = Result<T, Problem>> + Send + 'static,
    ) -> Result<Arc<T>, Problem> {
        let known = self.find(&key, max_age);
        let recent = Arc::clone(self);
        let renew = async move {
            let started = Instant::now();
            let value = Arc::new(scan.await?);
            recent.keep(key, &value, started);
            Ok::<_, Problem>(value)
        };
        let Some((value, is_due)) = known else { return renew.await };
        if is_due {
            tokio::spawn(renew);
        }
        Ok(value)
    }

    /// A result, and whether this caller is the one to renew it.
    fn find(&self, key: &str, max_age: Duration) -> Option<(Arc<T>, bool)> {
        let mut all = self.0.lock();
        let kept =
            all.iter_mut().find(|kept| kept.key == key && kept.made_at.elapsed() < max_age)?;
        let is_due = kept.made_at.elapsed() > max_age / 10
            && !std::mem::replace(&mut kept.is_renewing, true);
        Some((Arc::clone(&kept.value), is_due))
    }

    fn keep(&self, key: String, value: &Arc<T>, started: Instant) {
        let mut all = self.0.lock();
        all.retain(|kept| kept.key != key);
        if started.elapsed() > SLOW {
            all.push(Kept { key, value: Arc::clone(value), made_at: started, is_renewing: false });
        }
        if all.len() > RESULTS_MAX {
            all.remove(0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_is_reused_within_its_age_and_renewed_once() {
        let (recent, seconds) = (Recent::<_>::default(), Duration::from_secs);
        recent.keep("north".into(), &Arc::new(7), Instant::now() - seconds(20));
        assert_eq!(recent.find("south", seconds(3600)), None);
        assert_eq!(recent.find("north", seconds(10)), None);
        for (max_age, is_due) in [(3600, false), (190, true), (190, false)] {
            assert_eq!(recent.find("north", seconds(max_age)), Some((Arc::new(7), is_due)));
        }
    }
}

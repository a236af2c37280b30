//! A medical class that a host may have given itself. It earns no exemption and widens no policy.

use std::time::Duration;

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::inventory::standing::Period;

use crate::summary::built_in;

/// The time as an ordinary computer that makes a class provisional, and the quiet traffic that ends that.
const DAY: Duration = Duration::from_hours(24);

/// Whether a device's medical class, or its claim to one, is provisional.
/// `attacks` spans the open attack findings whose source it is.
pub fn is_provisional(device: &Device, attacks: Option<Period>) -> bool {
    if device.label_of(Field::Class).is_some() || device.profile().has_category_label() {
        return false;
    }
    let is_medical = |class: &str| built_in().class(class).category == Some(Category::Medical);
    let is_computer = |class: &str| {
        let traits = built_in().class(class);
        !traits.fixed_function && matches!(traits.category, Some(Category::It | Category::Personal))
    };
    let Some(class) = device.answer(Field::Class) else { return false };
    let (earned, was_computer) = if device.category() == Some(Category::Medical) {
        let former = || device.former_answers(Field::Class);
        let earned = former()
            .rev()
            .take_while(|one| is_medical(&one.value))
            .last()
            .unwrap_or(class)
            .first_seen;
        let was_computer = match former().rfind(|one| !is_medical(&one.value)) {
            Some(before) => is_computer(&before.value),
            // A host without a class is taken for a computer if its new class runs on one.
            None => device.answers().is_some_and(|answers| !answers.traits.fixed_function),
        };
        (earned, was_computer)
    } else {
        let mut claims = device.belief().conflicts.iter().filter(|one| one.field == Field::Class);
        let Some(claim) = claims.find(|one| is_medical(&one.value)) else { return false };
        (claim.first_seen, is_computer(&class.value))
    };
    let was_ordinary = was_computer && earned.since(device.first_seen) >= DAY;
    let was_attacking = attacks.is_some_and(|attacks| attacks.first <= earned);
    let quiet_since = attacks.map_or(earned, |attacks| attacks.last.max(earned));
    (was_ordinary || was_attacking) && device.last_seen.since(quiet_since) < DAY
}

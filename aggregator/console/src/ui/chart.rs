//! SVG charts. Horizontal positions are percentages, so text keeps its size at every width.

use maud::ToHtml;

use crate::prelude::*;

fn percent(part: f64, whole: f64) -> String {
    format!("{:.2}%", if whole > 0.0 { 100.0 * part / whole } else { 0.0 })
}

/// A thin bar that illustrates a number printed beside it.
pub(crate) fn meter(value: u64, max: u64, tone: Tone) -> Html {
    html! { svg.meter aria-hidden="true" { rect.(tone) width=(percent(value as f64, max as f64)) height="100%" {} } }
}

/// Horizontal bars with their labels and values.
pub(crate) fn bars<L: ToHtml>(rows: impl IntoIterator<Item = (L, u64, Tone)>) -> Html {
    let rows: Vec<_> = rows.into_iter().collect();
    let max = rows.iter().map(|(_, value, _)| *value).max().unwrap_or_default();
    html! {
        ul.bars {
            @for (label, value, tone) in rows { li { span { (label) } (meter(value, max, tone)) b { (ui::number(value)) } } }
        }
    }
}

/// One bar divided into the parts of a whole, with a legend.
pub(crate) fn shares<L: ToHtml>(parts: &[(L, u64, Tone)]) -> Html {
    let sum = |count: usize| parts[..count].iter().map(|(_, value, _)| *value as f64).sum::<f64>();
    let total = sum(parts.len());
    html! {
        svg.meter.shares aria-hidden="true" {
            @for (index, (_, value, tone)) in parts.iter().enumerate() {
                rect.(tone) x=(percent(sum(index), total)) width=(percent(*value as f64, total)) height="100%" {}
            }
        }
        ul.legend { @for (label, value, tone) in parts { li.signal.(tone) { (label) " " b { (ui::number(*value)) } } } }
    }
}

/// Lines over evenly spaced `labels`. A series has a name, a tone and one value for each label, if it was measured.
pub(crate) fn lines(
    title: &str,
    labels: &[String],
    series: &[(&str, Tone, Vec<Option<u64>>)],
) -> Html {
    let top = axis_top(
        series.iter().flat_map(|(.., values)| values).flatten().copied().max().unwrap_or(0),
    );
    let x = |index: usize| percent(index as f64 + 0.5, labels.len() as f64);
    let y = |value: u64| format!("{:.1}", 150.0 - 140.0 * value as f64 / top as f64);
    let points = |values: &[Option<u64>]| {
        Vec::from_iter(
            values.iter().enumerate().filter_map(|(index, value)| Some((index, (*value)?))),
        )
    };
    let ranges = series.iter().filter_map(|(name, _, values)| {
        let points = points(values);
        Some(format!(" {name}: from {} to {}.", points.first()?.1, points.last()?.1))
    });
    html! {
        div.plot { svg height="174" role="img" aria-label={ (title) "." (ranges.collect::<String>()) } {
            @for tick in (0..=4).map(|step| top / 4 * step) {
                line.gridline x2="100%" y1=(y(tick)) y2=(y(tick)) {}
                text x="-8" y=(y(tick)) dy="4" text-anchor="end" { (ui::number(tick)) }
            }
            @for (index, label) in labels.iter().enumerate().rev().step_by((labels.len() / 3).max(1)) {
                text x=(x(index)) y="170" text-anchor=(if index > 0 && index + 1 == labels.len() { "end" } else { "middle" }) { (label) }
            }
            @for (name, tone, values) in series {
                @let points = points(values);
                g.series.(tone) {
                    @for pair in points.windows(2) { line x1=(x(pair[0].0)) y1=(y(pair[0].1)) x2=(x(pair[1].0)) y2=(y(pair[1].1)) {} }
                    @for (index, value) in &points {
                        circle cx=(x(*index)) cy=(y(*value)) r="3.5" { title { (name) ", " (labels[*index]) ": " (value) } }
                    }
                }
            }
        } }
        ul.legend { @for (name, tone, _) in series { li.signal.(tone) { (name) } } }
    }
}

/// The end of an axis with four round steps that reaches `max`.
fn axis_top(max: u64) -> u64 {
    let step = max.div_ceil(4).max(1);
    step.next_multiple_of(10_u64.pow(step.ilog10()).div_ceil(2)).saturating_mul(4)
}

//! The chart of the README, as SVG: for each load, a bar for each broker.

use std::fmt::Write;

use super::report::figure;
use super::sustained;

/// The name of its file, beside the benchmarks page.
pub const FILE: &str = "benchmarks-cpu.svg";
pub const CASE: &str = "sustained";
const TITLE: &str = "CPU seconds for each GB that is produced (lower is better)";

/// The label and the metric of each pair of bars.
pub const LOADS: [(&str, &str); 3] = [
    ("Highest rate", sustained::HIGHEST.cpu),
    ("10 MB/s", sustained::FIXED.cpu),
    ("10 MB/s and a consumer", sustained::CONSUMED.cpu),
];

const BROKERS: [(&str, &str); 2] = [("Ottla", "#0b62c4"), ("Apache Kafka", "#6b7280")];

const WIDTH: f64 = 640.0;
const HEIGHT: f64 = 230.0;
const BARS_LEFT: f64 = 190.0;
const BARS_TOP: f64 = 48.0;
const BAR_LENGTH_MAX: f64 = 310.0;
const BAR_HEIGHT: f64 = 20.0;
const BAR_PITCH: f64 = 22.0;
const LOAD_PITCH: f64 = 60.0;

/// The image for these figures of Ottla and of Apache Kafka, in the order of [`LOADS`]. Its background is white, so that
/// it is legible on a dark page too.
pub fn svg(figures: &[[f64; 2]]) -> String {
    assert_eq!(figures.len(), LOADS.len());
    let largest = figures.iter().flatten().copied().fold(f64::MIN_POSITIVE, f64::max);

    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{WIDTH}\" height=\"{HEIGHT}\" \
         viewBox=\"0 0 {WIDTH} {HEIGHT}\" font-family=\"sans-serif\" font-size=\"13\" role=\"img\">\n\
         <title>{TITLE}</title>\n<rect width=\"{WIDTH}\" height=\"{HEIGHT}\" rx=\"6\" fill=\"#fff\"/>\n"
    );
    svg += &text((16.0, 28.0), "start", "#111", TITLE);

    for (index, ((label, _), values)) in LOADS.iter().zip(figures).enumerate() {
        let top = BARS_TOP + LOAD_PITCH * index as f64;
        svg += &text((BARS_LEFT - 12.0, top + 25.0), "end", "#111", label);

        for (index, ((name, colour), value)) in BROKERS.iter().zip(values).enumerate() {
            let y = top + BAR_PITCH * index as f64;
            let length = BAR_LENGTH_MAX * (value / largest);
            let _ = writeln!(
                svg,
                "<rect x=\"{BARS_LEFT}\" y=\"{y}\" width=\"{length:.1}\" height=\"{BAR_HEIGHT}\" fill=\"{colour}\"/>"
            );
            let caption = format!("{name} {}", figure(*value));
            svg += &text((BARS_LEFT + length + 6.0, y + 15.0), "start", colour, &caption);
        }
    }
    svg + "</svg>\n"
}

fn text((x, y): (f64, f64), anchor: &str, colour: &str, content: &str) -> String {
    format!("<text x=\"{x:.1}\" y=\"{y:.1}\" text-anchor=\"{anchor}\" fill=\"{colour}\">{content}</text>\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_bars_share_one_scale_from_zero() {
        let svg = svg(&[[10.0, 20.0], [50.0, 100.0], [0.0, 40.0]]);
        let bars = svg.lines().filter_map(|line| line.strip_prefix("<rect x="));
        let lengths: Vec<_> = bars.map(|bar| bar.split('"').nth(5).unwrap()).collect();
        assert_eq!(lengths, ["31.0", "62.0", "155.0", "310.0", "0.0", "124.0"]);
        assert!(svg.contains(">Ottla 50</text>") && svg.contains(">Apache Kafka 100</text>"), "{svg}");
    }

    #[test]
    fn figures_of_zero_have_a_place() {
        let svg = svg(&[[0.0; 2]; 3]);
        assert!(!svg.contains("NaN") && !svg.contains("inf"), "{svg}");
    }
}

//! Renders a review as the comment on a pull or merge request.

use std::fmt::Write;

use super::approvals::Acceptance;
use super::document::{Item, Level, Review};
use super::wording::MAX_LISTED;
use crate::escape::{code, code_block, fenced, markdown as escape};
use crate::format::{abridge, count};
use crate::markdown::MAX_BYTES;

/// The marker by which a CI job finds its previous comment.
const COMMENT_MARKER: &str = "<!-- fluxlint review -->";

/// The last line of a review that is not worth a new comment.
const INERT_MARKER: &str = "<!-- fluxlint: reaches no cluster -->";

/// Whether a Markdown report is the review of a change that reaches no cluster.
pub fn reaches_no_cluster(markdown: &str) -> bool {
    markdown.lines().next_back() == Some(INERT_MARKER)
}

/// The size budget of the findings. The other parts are bounded by their number of lines.
const MAX_FINDING_BYTES: usize = MAX_BYTES / 3;

/// The maximum number of lines of the folded diff, and of one object in it.
const MAX_DIFF_LINES: [usize; 2] = [300, 40];

impl Review {
    /// Renders the review in under 65,536 characters.
    pub fn markdown(&self) -> String {
        let mut out = format!(
            "{COMMENT_MARKER}\n### {}\n",
            escape(&abridge(&self.headline()))
        );
        let more = |total: usize, shown: usize, noun| {
            let omitted = (total > shown).then(|| count(total - shown, noun));
            omitted
                .map(|omitted| format!("\n{omitted} not shown; `fluxlint review -v` lists them.\n"))
        };

        let (problems, mut shown) = (self.problems(true), 0);
        for text in problems.iter().take(MAX_LISTED).map(|it| self.section(it)) {
            if out.len() + text.len() > MAX_FINDING_BYTES {
                break;
            }
            out += &text;
            shown += 1;
        }
        out.extend(more(problems.len(), shown, "more finding"));

        for caveats in self.caveats() {
            let help = escape(&caveats.help.join("; or "));
            let colon = if help.is_empty() { "" } else { ": " };
            let _ = writeln!(out, "\n⚠️ **{}**{colon}{help}", caveats.title());
            for caveat in caveats.lines.iter().take(MAX_LISTED) {
                let _ = writeln!(out, "* {}", escape(&abridge(&caveat.text)));
            }
            out += &self.trailer_block(&caveats.acceptance(MAX_LISTED));
            out.extend(more(caveats.lines.len(), MAX_LISTED, "more gap"));
        }

        let rows = self.rows(true);
        if rows.len() > 1 {
            out += "\n| | component | effect |\n|---|---|---|\n";
        }

        for row in rows.iter().take(MAX_LISTED) {
            let (names, summary) = (code(&abridge(&row.names)), escape(&abridge(&row.summary)));
            let action = row.action.name();
            let _ = match rows.len() {
                1 => writeln!(out, "\n**{action}** {names}: {summary}"),
                _ => writeln!(out, "| {action} | {names} | {summary} |"),
            };
        }

        out.extend(more(rows.len(), MAX_LISTED, "more change"));
        let lines = self.labelled_lines(false);
        out.extend(lines.first().map(|_| "\n"));

        for line in lines {
            let _ = writeln!(out, "* **{}** {}", line.label, escape(&abridge(&line.text)));
        }

        let mut remarks = Vec::from_iter(self.remarks().iter().map(|it| escape(&abridge(it))));
        remarks.drain(..remarks.len().saturating_sub(MAX_LISTED));
        remarks.push(escape(&abridge(&self.provenance())));

        let footer = format!("\n<sub>{}</sub>\n", remarks.join(" · "));
        out += &self.folded_diff(MAX_BYTES.saturating_sub(out.len() + footer.len()));
        out += &footer;
        out.extend(self.is_inert().then(|| format!("{INERT_MARKER}\n")));
        out
    }

    /// Names the version of fluxlint and the base.
    pub(super) fn provenance(&self) -> String {
        let base = self.base.as_ref().map(|base| {
            let commit = base.merged_into.as_ref().unwrap_or(&base.commit);
            if base.reference == *commit {
                format!(", compared with `{commit:.7}`")
            } else {
                format!(", compared with `{}` at `{commit:.7}`", base.reference)
            }
        });
        format!("fluxlint {}{}", self.version, base.unwrap_or_default())
    }

    fn section(&self, item: &Item) -> String {
        let icon = match item.severity {
            Level::Error => "🔴",
            Level::Warning | Level::Info => "🟡",
        };

        let title = escape(&format!("{} {}", item.rule, item.name));
        let mut out = format!(
            "\n{icon} **{title}**: {}\n",
            escape(&abridge(&self.message(item)))
        );
        if let Some(at) = &item.location {
            let sign = if at.removed { "-" } else { " " };
            let source = at
                .source
                .iter()
                .map(|source| format!("\n{sign}{}", abridge(source)));
            let header = format!("@@ {}:{} @@", abridge(&at.file), at.line);
            out += &fenced("diff", &(header + &String::from_iter(source)));
        }

        for (label, line) in item.footers(true) {
            let _ = writeln!(out, "* **{label}**: {}", escape(&abridge(&line)));
        }

        out + &self.trailer_block(&item.acceptance)
    }

    /// Renders the lines that accept something as a code block, which has a button to copy it.
    fn trailer_block(&self, acceptance: &Acceptance) -> String {
        let Some(trailers) = self.trailers(acceptance, true) else {
            return String::new();
        };
        let lines = code_block(&trailers.lines.join("\n"));
        format!("* **help**: {}\n{lines}", trailers.help)
    }

    /// Renders the changed fields in at most a number of bytes, or nothing if there are none.
    fn folded_diff(&self, budget: usize) -> String {
        let [max_lines, max_own] = MAX_DIFF_LINES;
        let objects = Vec::from_iter(self.changes.iter().flat_map(|change| &change.objects));
        let (mut lines, mut bytes, mut shown) = (Vec::new(), 0, 0);
        for object in &objects {
            let title = object.title.replace('`', "") + &self.clusters(&object.entrypoints);
            let mut own = vec![format!("# {}", abridge(&title))];
            own.extend(object.diff.iter().take(max_own).map(|line| abridge(line)));
            if object.diff.len() > max_own {
                own.push(format!(
                    "  … {}",
                    count(object.diff.len() - max_own, "more line")
                ));
            }

            bytes += own.iter().map(|line| line.len() + 1).sum::<usize>();
            if lines.len() + own.len() > max_lines || bytes > budget {
                break;
            }

            lines.append(&mut own);
            shown += 1;
        }

        let title = match (shown, objects.len()) {
            (0, _) => return String::new(),
            (_, all) if shown == all => count(all, "object"),
            (_, all) => format!("{shown} of {all} objects; <code>fluxlint diff</code> prints all"),
        };
        let diff = fenced("diff", &lines.join("\n"));
        format!("\n<details><summary>Diff: {title}</summary>\n\n{diff}</details>\n")
    }
}

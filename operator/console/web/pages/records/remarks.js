// What a reader must know to trust the result of a search.

import { h } from "../../lib/dom.js";
import { code, empty, notice } from "../../lib/widgets.js";

/** @import { Content } from "../../lib/dom.js" */
/** @import { Parameters } from "../../lib/view.js" */
/** @import { Step } from "./search.js" */

const PROBLEMS_MAX = 12;

export class Remarks {
  #wasRecreated = false;
  /** @type {Map<string, string>} The best that was seen of each field of the condition. */
  #fields = new Map();
  /** @type {Set<string>} Of steps whose records will not be read again. */
  #lasting = new Set();

  /** @type {(step: Step) => void} */
  add({ isRecreated, fields, isIncomplete, problems }) {
    this.#wasRecreated ||= isRecreated;
    if (!isIncomplete && this.#lasting.size < PROBLEMS_MAX) problems.forEach((problem) => this.#lasting.add(problem));
    for (const [name, seen] of Object.entries(fields)) {
      if (seen === "compared" || (this.#fields.get(name) ?? "absent") === "absent") this.#fields.set(name, seen);
    }
  }

  /** @type {(last: Step) => string[]} Why matches may be missing. */
  problems(last) {
    return [...new Set([...last.problems, ...this.#lasting])];
  }

  /**
   * @param {Step} last
   * @param {Parameters} query
   * @param {boolean} isEmpty Whether the search has ended without a match.
   * @returns {Content}
   */
  render(last, { filter, where }, isEmpty) {
    const problems = this.problems(last);
    const hidden = "An open transaction hides the records after its first one. “Include uncommitted” shows them.";
    const advice = /^\S+\s*([<>]|[=!]=)/.test(String(filter ?? ""))
      ? "The filter finds text; to compare a field, write it under “Condition”."
      : "Change the search or its start.";
    const nothing = filter || where
      ? empty("No record matches", `Every record in the range was read. ${advice}`)
      : empty("No records here", "Start elsewhere, wait for them with “Live tail”, or write one on the tab “Produce”.");
    return [
      problems.length > 0 && notice("warning", h("strong", {}, "The result may be incomplete. "), problems.join(" ")),
      [...this.#fields].map(([name, seen]) => seen !== "compared" && fieldNotice(name, seen)),
      this.#wasRecreated && notice("info", "The topic was deleted and created again. The search went on in the new topic."),
      last.hasOpenTransaction && notice("info", hidden),
      isEmpty && problems.length === 0 && nothing,
    ];
  }
}

/** @type {(name: string, seen: string) => HTMLElement} */
function fieldNotice(name, seen) {
  const why = seen === "absent"
    ? ["No record that was checked has the field ", code(name), ". Check its spelling and case, and the decoder."]
    : ["No record that was checked has a field ", code(name), " that can be compared with that value. Expand one to see its type."];
  return notice("warning", why, /^(key|value|headers?)\b/.test(name) && [" For a field of the value, write ", code(`.${name}`), "."]);
}

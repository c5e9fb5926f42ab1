// The time axis above the timelines, with marks at round times of the browser's zone.

import { h } from "./tree.js";

const hour = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
const day = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric" });
const stepsMinutes = [1, 2, 5, 10, 30, 60, 120, 240, 720, 1440, 2 * 1440, 5 * 1440];
const marksMax = 7;
// A label closer to an end than this share would touch the next column's heading.
const edge = 0.05;

export function axis(since, until) {
  const step = stepsMinutes.find((it) => until - since <= it * 60000 * marksMax) ?? stepsMinutes.at(-1);
  const first = new Date(since);
  const fitsPhone = until - since <= step * 60000 * marksMax / 2;
  const marks = [];
  for (let index = 0; ; index += 1) {
    // By the calendar, so that the marks stay round when daylight saving time changes.
    const time = new Date(first.getFullYear(), first.getMonth(), first.getDate(), 0, index * step);
    const share = (time - since) / (until - since);
    if (share > 1 - edge) break;
    if (share < edge) continue;
    const isMidnight = time.getHours() === 0 && time.getMinutes() === 0;
    marks.push(h("time", { datetime: time.toISOString(), class: fitsPhone || index % 2 === 0 ? null : "roomy-only", style: { "--share": `${share * 100}%` } },
      (isMidnight ? day : hour).format(time)));
  }
  return [h("span", { class: "unseen" }, "Timeline"), h("div", { class: "axis", "aria-hidden": "true" }, marks)];
}

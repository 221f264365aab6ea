import type { FullResult, Reporter, TestCase, TestResult } from "@playwright/test/reporter";

export interface Figure {
  name: string;
  measured: string;
  baseline: string;
  /** Without a target, the figure is only reported. */
  target?: { text: string; isMet: boolean };
}

/** Prints the figures as a table for tests/src/bench/README.md, and fails the run if one misses its target. */
export default class Report implements Reporter {
  private readonly figures: Figure[] = [];

  onTestEnd({ title }: TestCase, { attachments, status }: TestResult): void {
    for (const { name, body } of attachments) {
      if (name === "figure") this.figures.push(JSON.parse(String(body)) as Figure);
    }
    if (status !== "passed") {
      this.figures.push({
        name: title,
        measured: status,
        baseline: "–",
        target: { text: "–", isMet: false },
      });
    }
  }

  async onEnd(): Promise<Pick<FullResult, "status"> | undefined> {
    const rows = this.figures.map(({ name, measured, baseline, target }) => {
      const verdict = target && (target.isMet ? "met" : "**over**");
      return `| ${name} | ${measured} | ${baseline} | ${target?.text ?? "reported"} | ${verdict ?? "–"} |`;
    });
    console.log(
      ["", "| case | measured | baseline | target | |", "|---|---|---|---|---|", ...rows].join("\n"),
    );
    return this.figures.some(({ target }) => target?.isMet === false) ? { status: "failed" } : undefined;
  }
}

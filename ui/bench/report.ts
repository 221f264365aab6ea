import type { FullResult, Reporter, TestCase, TestResult } from "@playwright/test/reporter";

export interface Figure {
  name: string;
  measured: string;
  baseline: string;
  /** Without a target, the figure is only reported. */
  target?: { text: string; isMet: boolean };
}

const METHOD = `
- Chromium and the emulator share the machine, so there is no network latency. Postgres runs with \`fsync\` off.
- Each page load has an empty cache. Times run from the start of the navigation and are the median of five loads,
  interleaved with the baseline's. They depend on the processor, so their targets are ratios to the baseline.
- JavaScript is counted as transferred, until the network is idle. 1 KB is 1,000 bytes.
- The plans are Terraform's, of \`terraform_data\` resources. The time includes pasting the last address into the
  search field, and its result.
- A hook prints the logs, within the default size limit. They are read from the object store.
- The workspaces are created through the API, in 10 accounts with two regions each.`;

/** Prints the figures as a section of tests/src/bench/README.md, and fails the run if one misses its target. */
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
    const heading = "\n## Web console\n\n`make bench BENCH=console` measures only this table.\n";
    console.log(
      [heading, "| case | measured | baseline | target | |", "|---|---|---|---|---|", ...rows, METHOD].join(
        "\n",
      ),
    );
    return this.figures.some(({ target }) => target?.isMet === false) ? { status: "failed" } : undefined;
  }
}

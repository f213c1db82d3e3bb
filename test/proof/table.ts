/**
 * Formats the results of the proof suite (`npm run proof`) as a Markdown table, and writes it into the documentation.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import type { Scenario, Tried } from './scenario.ts'

export interface Row extends Tried {
  scenario: Scenario
}

/** Returns the number of trials that passed. Each failure counts as one failed trial. */
const survived = ({ points, failures }: Tried) => Math.max(0, points - failures.length)

export const tableOf = (rows: readonly Row[]): string =>
  [
    '| Fault | Trials | Passed |',
    '|---|--:|--:|',
    ...rows.map((row) => `| ${row.scenario.what} (\`${row.scenario.name}\`) | ${row.points} | ${survived(row)} |`),
  ].join('\n')

const page = 'docs/reference/performance.md'
/** Matches the text between the table's two marker comments in the page. */
const tableRegion = /(?<=<!-- table -->\n)[\s\S]*(?=<!-- \/table -->)/

/** Writes the table into the documentation, along with the date of the measurement. */
export function documentTable(table: string): void {
  const date = new Date().toISOString().slice(0, 10)
  const text = readFileSync(page, 'utf8')
  writeFileSync(
    page,
    text.replace(tableRegion, () => `${table}\n\nMeasured on ${date}.\n`),
  )
}

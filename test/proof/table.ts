import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import type { Scenario, Tried } from './scenario.ts'

export interface Row extends Tried {
  scenario: Scenario
}

/** One failure is one point that was not survived. */
const survived = ({ points, failures }: Tried) => Math.max(0, points - failures.length)

export const tableOf = (rows: readonly Row[]): string =>
  [
    '| Fault | Trials | Passed |',
    '|---|--:|--:|',
    ...rows.map((row) => `| ${row.scenario.what} (\`${row.scenario.name}\`) | ${row.points} | ${survived(row)} |`),
  ].join('\n')

const page = 'docs/reference/performance.md'
const place = /(?<=<!-- table -->\n)[\s\S]*(?=<!-- \/table -->)/

/** Puts the table into the documentation, with the date and the commit that it is about. */
export function documentTable(table: string): void {
  const git = (...args: string[]) => execFileSync('git', args, { encoding: 'utf8' }).trim()
  const isChanged = git('status', '--porcelain', '--', 'src', 'commands', 'workers') !== ''
  const commit = `${git('rev-parse', '--short=10', 'HEAD')}${isChanged ? ' with changes' : ''}`
  const date = new Date().toISOString().slice(0, 10)
  const text = readFileSync(page, 'utf8')
  writeFileSync(
    page,
    text.replace(place, () => `${table}\n\nMeasured on ${date} at commit ${commit}.\n`),
  )
}

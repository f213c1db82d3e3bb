/**
 * Formats the acceptance test's results as an English Markdown report that the user can paste into an issue.
 *
 * The report needs no redaction. It only contains the test's own sentences, versions, numbers, and the names of API
 * endpoints and fields, and it never quotes data from the cluster or a chat message.
 */
import { spawnSync } from 'node:child_process'
import { readVersion } from '../../src/version.ts'
import { compareShapes } from './call-shapes.ts'
import type { Plan } from './plan.ts'
import type { Played, StepResult } from './play.ts'
import type { StorageRow } from './survey.ts'
import { texts } from './texts.ts'

export type Outcome = 'passed' | 'failed' | 'incomplete'

/** The run of the same steps on the simulator that we compare against, or the reason why there is none. */
export type Reference = Played | keyof typeof noComparisonNotes

const noComparisonNotes = {
  'is-simulator': 'This run was on the simulator, so it proves nothing about Proxmox.',
  'not-played': 'The calls were not compared with the simulator.',
}

/** Returns the overall outcome, which is `incomplete` if no step failed but some were skipped or interrupted. */
export function decideOutcome(results: StepResult[]): Outcome {
  if (results.some(({ verdict }) => verdict === 'failed')) return 'failed'
  return results.every(({ verdict }) => verdict === 'passed') ? 'passed' : 'incomplete'
}

export function writeReport(plan: Plan, played: Played, reference: Reference): string {
  const { results } = played
  const { nodes, isoStorage, diskStorage } = plan.survey
  const passedCount = results.filter(({ verdict }) => verdict === 'passed').length
  const unusedFlags = [!plan.join && '`--join`', !plan.drillNode && '`--drill`'].filter(Boolean)

  return [
    `## Acceptance ${decideOutcome(results)}: ${passedCount} of ${results.length} steps passed`,
    '',
    `- Quorum ${readVersion()} (${readCommit()}), Node ${process.versions.node} on ${process.platform}, ${readRedisVersion()}`,
    `- Proxmox VE ${/^[\d.-]*/.exec(plan.survey.version)?.[0]}, nodes: ${nodes.length}`,
    `- Disks: ${describeStorage(diskStorage)}. Image: ${describeStorage(isoStorage)}`,
    ...unusedFlags.map((flag) => `- Not tried: ${flag}`),
    '',
    '| Step | Verdict | Seconds | Note |',
    '|---|---|--:|---|',
    ...results.map(({ name, verdict, seconds, note }) => toRow([texts.en.steps[name], verdict, seconds, note])),
    '',
    ...(typeof reference === 'string' ? [noComparisonNotes[reference]] : describeDifferences(played, reference)),
  ].join('\n')
}

function describeDifferences(played: Played, reference: Played): string[] {
  const { comparedCount, differences, sentOnlyHere, sentOnlyToSimulator } = compareShapes(
    played.shapes,
    reference.shapes,
  )
  const lines = [`### ${differences.length} of ${comparedCount} kinds of call differ from the simulator`]

  if (differences.length > 0) lines.push('', '| Call | Only here | Only on the simulator |', '|---|---|---|')
  for (const { call, onlyHere, onlySimulated } of differences)
    lines.push(toRow([[call], onlyHere, onlySimulated].map(asCode)))

  if (sentOnlyHere.length > 0) lines.push('', `Sent only here: ${asCode(sentOnlyHere)}`)
  if (sentOnlyToSimulator.length > 0) lines.push('', `Sent only to the simulator: ${asCode(sentOnlyToSimulator)}`)
  if (decideOutcome(reference.results) !== 'passed') lines.push('', 'Not all steps passed on the simulator.')
  return lines
}

const toRow = (cells: unknown[]): string => `| ${cells.join(' | ')} |`

const asCode = (items: string[]): string => items.map((item) => `\`${item}\``).join(', ')

const describeStorage = (row: StorageRow | undefined): string =>
  row ? `${row.shared ? 'shared' : 'local'} ${row.type}` : 'no storage'

/** Runs a program and returns its trimmed stdout, which is empty if the program is missing or prints nothing. */
const readOutput = (file: string, ...args: string[]): string =>
  spawnSync(file, args, { encoding: 'utf8' }).stdout?.trim() ?? ''

const readCommit = (): string =>
  readOutput('git', 'describe', '--always', '--exclude=*', '--dirty= with changes') || 'no commit'

/** Returns the installed servers' versions. For example, `Redis server v=7.0.15 …` becomes `Redis 7.0.15`. */
function readRedisVersion(): string {
  const banners = ['redis-server', 'valkey-server'].map((server) =>
    /^\w+ server v=[\d.]+/.exec(readOutput(server, '--version')),
  )
  return banners.flatMap((banner) => banner?.[0].replace('server v=', '') ?? []).join(' or ')
}

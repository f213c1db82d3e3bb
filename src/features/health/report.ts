/**
 * The stored result of a cluster's health checks.
 *
 * Not everything is read in each run: a node may be offline, and the guests of a large cluster take turns. So a report
 * consists of readings, one for each guest and for each check of a node or of the cluster, and each has its own time.
 * A failed attempt keeps the earlier findings, so that a problem does not seem fixed because it could not be read.
 */
import { type Check, type Finding, type FindingKind, findingId, findingSeverities, getSubjectOwner } from './check.ts'
import { kindsById } from './checks.ts'
import type { Unknown } from './unknown.ts'

/** What was last learned about one guest, or by one check about one node or the cluster. A time is 0 for never. */
export interface Reading {
  triedAtMs: number
  /** When the findings were made. An attempt that fails keeps them. */
  readAtMs: number
  findings: Finding[]
  unknowns: (Unknown & { check: string })[]
}

export type Readings = Record<string, Reading>

/** Why the file systems of a running guest are unknown. These names are stored. */
export const gaps = [
  'privilege',
  'old-proxmox',
  'no-agent',
  'silent-agent',
  'no-figures',
  'not-running',
  'unread-node',
  'late',
  'not-asked',
  'left-out',
] as const

export type Gap = (typeof gaps)[number]

/** Many VMs have no agent, which is no fault. So a gap is counted in one sentence, and is not among `unknowns`. */
export interface FileSystemReading extends Reading {
  gap?: Gap
  isRootOnly?: true
  /** Proxmox has answered: the agent lists nothing, or it does not run and has not been seen running since the VM's start. */
  hasNothingToRead?: true | undefined
}

/** Each key is the VMID, kind and name of a guest, with spaces between them. */
export type FileSystemReadings = Record<string, FileSystemReading>

export interface Report {
  checkedAtMs: number
  /** The same moment on the cluster's clock. Buttons mean the guests of that moment. */
  seenAtSeconds: number
  ofChecks: Readings
  /** It has an entry for every guest but templates. */
  ofGuests: Readings
  /** It has an entry for every running guest. Reports of earlier releases lack it. */
  ofFileSystems?: FileSystemReadings
}

export const neverRead: Reading = { triedAtMs: 0, readAtMs: 0, findings: [], unknowns: [] }

export interface ListedFinding {
  id: string
  finding: Finding
  kind: FindingKind
  check: Check
  readAtMs: number
}

/** Finding id → the end of its snooze, in milliseconds. */
export type Snoozes = Record<string, number>

/** The end of a snooze that hides a finding for good. It is the latest time that a `Date` can hold. */
export const foreverMs = 8.64e15

export const isSnoozed = ({ id }: ListedFinding, snoozes: Snoozes, nowMs: number): boolean => (snoozes[id] ?? 0) > nowMs

export const listReadings = ({ ofChecks, ofGuests, ofFileSystems = {} }: Report): Reading[] => [
  ...Object.values(ofChecks),
  ...Object.values(ofGuests),
  ...Object.values(ofFileSystems),
]

/** Worst first, each once. It leaves out what another finding covers, and kinds that only another version of Quorum knows. */
export function listFindings(report: Report): ListedFinding[] {
  const byId = new Map<string, ListedFinding>()
  for (const { findings, readAtMs } of listReadings(report)) {
    for (const finding of findings) {
      const id = findingId(finding)
      const kindAndCheck = kindsById.get(finding.kind)
      if (kindAndCheck) byId.set(id, { id, finding, readAtMs, ...kindAndCheck })
    }
  }

  const isCovered = ({ kind, finding }: ListedFinding): boolean =>
    kind.isCoveredBy?.some(({ id }) => byId.has(findingId({ kind: id, subject: getSubjectOwner(finding) }))) ?? false

  const kindIds = [...kindsById.keys()]
  const rank = ({ kind }: ListedFinding): number =>
    findingSeverities.indexOf(kind.severity) * kindIds.length + kindIds.indexOf(kind.id)
  return [...byId.values()].filter((listed) => !isCovered(listed)).sort((a, b) => rank(a) - rank(b))
}

export function groupFindings(findings: readonly ListedFinding[], by: 'kind' | 'check'): ListedFinding[][] {
  const groupKeys = new Set(findings.map((listed) => listed[by]))
  return [...groupKeys].map((key) => findings.filter((listed) => listed[by] === key))
}

/** Combines two checks that overlapped in time. The later one says which nodes and guests exist. */
export function mergeReports(a: Report, b: Report): Report {
  const [earlier, later] = a.checkedAtMs <= b.checkedAtMs ? [a, b] : [b, a]
  const merge = (part: 'ofChecks' | 'ofGuests' | 'ofFileSystems', time: 'readAtMs' | 'triedAtMs'): Readings => {
    const merged: Readings = { ...later[part] }
    for (const [key, reading] of Object.entries(earlier[part] ?? {})) {
      if (merged[key] && reading[time] > merged[key][time]) merged[key] = reading
    }
    return merged
  }

  return {
    ...later,
    ofChecks: merge('ofChecks', 'readAtMs'),
    ofGuests: merge('ofGuests', 'readAtMs'),
    // Compared by attempt, because "no agent" is a result too. Without it, that VM would be asked again before others.
    ofFileSystems: merge('ofFileSystems', 'triedAtMs'),
  }
}

/**
 * The stored result of a cluster's health checks, and functions for listing and merging its findings.
 *
 * Not everything is read in every run: a node may be offline, and the guests of a large cluster take turns. So a report
 * consists of separate readings with their own timestamps, one for each guest and one for each check of a node or the
 * cluster. A failed attempt keeps the earlier findings, so that a problem doesn't look fixed just because we couldn't
 * read it.
 */
import { type Check, type Finding, type FindingKind, findingId, findingSeverities, getSubjectOwner } from './check.ts'
import { kindsById } from './checks.ts'
import type { Unknown } from './unknown.ts'

/** The latest result for one guest, or for one check of a node or the cluster. A time of 0 means never. */
export interface Reading {
  triedAtMs: number
  /** When the findings were read. A failed attempt only updates `triedAtMs` and `unknowns`. */
  readAtMs: number
  findings: Finding[]
  unknowns: (Unknown & { check: string })[]
}

export type Readings = Record<string, Reading>

/** The reasons why a running guest's file systems may be unknown. These names are stored, so don't change them. */
export const gaps = [
  // Our token may not query guest agents. Before Proxmox VE 9 (`old-proxmox`), that needs too broad a privilege.
  'privilege',
  'old-proxmox',
  'no-agent',
  'silent-agent',
  'no-figures',
  'not-running',
  'unread-node',
  'late',
  'not-asked',
  // The guest is excluded by `watch.except` in quorum.yaml.
  'left-out',
] as const

export type Gap = (typeof gaps)[number]

/**
 * The result for a guest's file systems. Many VMs have no guest agent, which isn't a fault, so a `gap` isn't listed
 * among the `unknowns`. Gaps are only counted in one sentence.
 */
export interface FileSystemReading extends Reading {
  gap?: Gap
  /** Set if we could only read the root file system. */
  isRootOnly?: true
  /**
   * Set if Proxmox responded but there is nothing to read: the agent lists no file systems, or it isn't running and
   * hasn't been seen running since the VM started.
   */
  hasNothingToRead?: true | undefined
}

/** Keyed by the guest's VMID, kind and name, separated by spaces. */
export type FileSystemReadings = Record<string, FileSystemReading>

export interface Report {
  checkedAtMs: number
  /** The same moment on the cluster's clock. Buttons refer to the guests that existed at this time. */
  seenAtSeconds: number
  /** The readings of the cluster and its nodes, keyed by check ID or by check ID and node, as in `disks pve1`. */
  ofChecks: Readings
  /** A reading for every guest except templates. */
  ofGuests: Readings
  /** A reading for every running guest. */
  ofFileSystems: FileSystemReadings
}

export const neverRead: Reading = { triedAtMs: 0, readAtMs: 0, findings: [], unknowns: [] }

export interface ListedFinding {
  id: string
  finding: Finding
  kind: FindingKind
  check: Check
  readAtMs: number
}

/** Maps a finding's ID to the time at which its snooze ends, in milliseconds. */
export type Snoozes = Record<string, number>

/** The end time of a permanent snooze. It is the latest time that a `Date` can hold. */
export const foreverMs = 8.64e15

export const isSnoozed = ({ id }: ListedFinding, snoozes: Snoozes, nowMs: number): boolean => (snoozes[id] ?? 0) > nowMs

export const listReadings = ({ ofChecks, ofGuests, ofFileSystems }: Report): Reading[] => [
  ...Object.values(ofChecks),
  ...Object.values(ofGuests),
  ...Object.values(ofFileSystems),
]

/**
 * Returns the findings, worst first and without duplicates. Omits those that another finding makes redundant, and kinds
 * that only a different version of Quorum knows.
 */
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
  // Sort by severity, and then by the order in which the kinds are registered.
  const rank = ({ kind }: ListedFinding): number =>
    findingSeverities.indexOf(kind.severity) * kindIds.length + kindIds.indexOf(kind.id)
  return [...byId.values()].filter((listed) => !isCovered(listed)).sort((a, b) => rank(a) - rank(b))
}

export function groupFindings(findings: readonly ListedFinding[], by: 'kind' | 'check'): ListedFinding[][] {
  const groupKeys = new Set(findings.map((listed) => listed[by]))
  return [...groupKeys].map((key) => findings.filter((listed) => listed[by] === key))
}

/**
 * Merges the reports of two overlapping runs, keeping newer readings. The later run decides which nodes and guests
 * exist.
 */
export function mergeReports(a: Report, b: Report): Report {
  const [earlier, later] = a.checkedAtMs <= b.checkedAtMs ? [a, b] : [b, a]
  const merge = (part: 'ofChecks' | 'ofGuests' | 'ofFileSystems', time: 'readAtMs' | 'triedAtMs'): Readings => {
    const merged: Readings = { ...later[part] }
    for (const [key, reading] of Object.entries(earlier[part])) {
      if (merged[key] && reading[time] > merged[key][time]) merged[key] = reading
    }
    return merged
  }

  return {
    ...later,
    ofChecks: merge('ofChecks', 'readAtMs'),
    ofGuests: merge('ofGuests', 'readAtMs'),
    // Compare by attempt, because "no agent" is a result too. If we lost it, that VM would be queried again before
    // others.
    ofFileSystems: merge('ofFileSystems', 'triedAtMs'),
  }
}

/**
 * Where today's answer differs from that of a release. A new difference is accepted only if the old answer was wrong. Repair any
 * other: `abridged`, `forPrograms` and the mark `short` change what people see, and leave the JSON as it was.
 */
import { recordedVersions } from './versions.ts'

export interface AcceptedDifference {
  /** The newest release that answered in the earlier way. */
  until: string
  /** How the typed lines begin. CHANGELOG.md must name each. Absent: all commands. */
  commands?: string[]
  difference: RegExp
}

/** The oldest first. */
export const releases = ['d4a7ea5', 'd245b1b', '3ba1838', 'da049b8a', ...recordedVersions]

export const wrongAnswers: (AcceptedDifference & { wrongBecause: string })[] = [
  {
    until: 'da049b8a',
    commands: ['doctor'],
    difference: /^cell Result: "has ([^"]+)" is now "has .*\1/,
    wrongBecause: 'It leaves out privileges that the command needs.',
  },
  {
    until: 'd245b1b',
    commands: ['doctor'],
    difference: /^field Next(?: step)?: root@pam, .* is missing/,
    wrongBecause: 'The label lists the commands that need root, and there are more of them.',
  },
  {
    until: 'd4a7ea5',
    commands: ['doctor'],
    difference: /^field Next: Redis: "export REDIS_URL/,
    wrongBecause: 'Quorum starts a Redis of its own, and none need listen at that address.',
  },
  {
    until: 'v0.5.0',
    commands: ['ha prefer', 'node prepare', 'storage download'],
    difference: /^button run\.(?:ha\.prefer|node\.prepare|storage\.download)\.\w+ is missing/,
    wrongBecause: 'The button runs a line with a placeholder or with guessed values, without showing it first.',
  },
]

const asksFirst = /^state: "(?:ok|queued)" is now "waiting"|^key (?:job|incident) is missing/

/** A later release has put another value in the same place, so no answer serves both. The test looks that up in its recording. */
export const contradictions: AcceptedDifference[] = [
  { until: '3ba1838', commands: ['class cut'], difference: /^risk: "changes" is now "endangers"/ },
  { until: '3ba1838', commands: ['cluster info'], difference: /^cell Links: "(.+)" is now "link0: \1"/ },
  { until: '3ba1838', commands: ['incident show'], difference: /^state: "waiting" is now "failed"/ },
  { until: '3ba1838', commands: ['incident ack', 'incident take'], difference: /^state: "ok" is now "info"/ },
  { until: '3ba1838', commands: ['vm show'], difference: /^field CPU: "cores: (\d+)" is now "\1 cores?"/ },
  { until: '3ba1838', commands: ['help'], difference: /^code: "unknown-command-near" is now "none"/ },

  { until: 'd245b1b', commands: ['ha unrule', 'node drain', 'host drain'], difference: asksFirst },
  { until: 'd245b1b', commands: ['vm snapshot'], difference: /^code: .* is now "no-shared-snapshot-storage"/ },
  { until: 'd245b1b', commands: ['vm show', 'doctor'], difference: /^field (?:Console|Next step: Redis): "/ },

  // d245b1b reworded nearly every column, and many values.
  { until: 'd4a7ea5', difference: /^(?:field|column|cell) .*" is now "|^row /s },
  { until: 'd4a7ea5', difference: /^code: "(?:gate-closed|not-paused|storage-in-use)" is now "(?!none)/ },
  { until: 'd4a7ea5', commands: ['ha relocate', 'incident resolve', 'vm create'], difference: asksFirst },
  { until: 'd4a7ea5', commands: ['incident ack'], difference: /^code: "none" is now "which-incident"/ },
]

/** No later release has these among its examples, so the test cannot look up their contradiction. */
export const unrecordedLines = ['help vm creat']

/**
 * The fields that the first release always had, by command. This list is closed. Later releases show each only when there is
 * such a thing, so a filler would mislead their programs.
 */
const droppedLabels = {
  quorum: 'Offline',
  impact: 'HA manager',
  why: 'Also',
  'ha migrate': 'Warning',
  'vm create': 'VMID',
  'vm clone': 'VMID',
}

export const droppedFields: AcceptedDifference[] = Object.entries(droppedLabels).map(([command, labels]) => ({
  until: 'd4a7ea5',
  commands: [command],
  difference: new RegExp(`^field (?:${labels}) is missing`),
}))

/**
 * The known exceptions for the backward compatibility test, which compares the bot's replies with those recorded from
 * earlier releases, because scripts may parse their JSON.
 *
 * Only add an exception if the old reply was wrong, and fix any other difference. To change what users see without
 * changing the JSON, use `abridged`, `forPrograms` or a `short` mark.
 */
import { recordedVersions } from './versions.ts'

export interface AcceptedDifference {
  /** The newest release that still replied in the old way. */
  until: string
  /** The prefixes of the affected commands, each of which CHANGELOG.md must mention. If omitted, all commands. */
  commands?: string[]
  /** Matches the difference as `compareAnswers` describes it. */
  difference: RegExp
}

/** The recorded releases by commit or version, oldest first. */
export const releases = ['d4a7ea5', 'd245b1b', '3ba1838', 'da049b8a', ...recordedVersions]

export const wrongAnswers: (AcceptedDifference & { wrongBecause: string })[] = [
  {
    until: 'v0.6.0',
    commands: ['vm clone'],
    difference: /^button run\.vm\.clone\.\w+ is missing/,
    wrongBecause: 'The button makes a linked clone, which cannot always migrate to the node that the user asked for.',
  },
  {
    until: 'v0.6.0',
    commands: ['page'],
    difference: /^(?:code: "none" is now "cannot-act"|button run\.page\.person_luis\.\w+ is missing)/,
    wrongBecause: 'It pages a person without a role, who cannot acknowledge the page or its incident.',
  },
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

const nowAsksForConfirmation = /^state: "(?:ok|queued)" is now "waiting"|^key (?:job|incident) is missing/

/**
 * Cases in which a later release put a different value in the same place, so that no reply can match both. The test
 * verifies this against the later release's recording.
 */
export const contradictions: AcceptedDifference[] = [
  { until: '3ba1838', commands: ['class cut'], difference: /^risk: "changes" is now "endangers"/ },
  { until: '3ba1838', commands: ['cluster info'], difference: /^cell Links: "(.+)" is now "link0: \1"/ },
  { until: '3ba1838', commands: ['incident show'], difference: /^state: "waiting" is now "failed"/ },
  { until: '3ba1838', commands: ['incident ack', 'incident take'], difference: /^state: "ok" is now "info"/ },
  { until: '3ba1838', commands: ['vm show'], difference: /^field CPU: "cores: (\d+)" is now "\1 cores?"/ },
  { until: '3ba1838', commands: ['help'], difference: /^code: "unknown-command-near" is now "none"/ },

  { until: 'd245b1b', commands: ['ha unrule', 'node drain', 'host drain'], difference: nowAsksForConfirmation },
  { until: 'd245b1b', commands: ['vm snapshot'], difference: /^code: .* is now "no-shared-snapshot-storage"/ },
  { until: 'd245b1b', commands: ['vm show', 'doctor'], difference: /^field (?:Console|Next step: Redis): "/ },

  // Release d245b1b reworded nearly every column and many values.
  { until: 'd4a7ea5', difference: /^(?:field|column|cell) .*" is now "|^row /s },
  { until: 'd4a7ea5', difference: /^code: "(?:gate-closed|not-paused|storage-in-use)" is now "(?!none)/ },
  { until: 'd4a7ea5', commands: ['ha relocate', 'incident resolve', 'vm create'], difference: nowAsksForConfirmation },
  { until: 'd4a7ea5', commands: ['incident ack'], difference: /^code: "none" is now "which-incident"/ },
]

/** Commands that no later release has among its examples, so the test can't verify their contradiction. */
export const unrecordedLines = ['help vm creat']

/**
 * The fields that the first release always included, by command. Don't add to this list. Later releases only include
 * these fields when they apply, so a filler value would mislead scripts written for those releases.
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

/**
 * Where two releases answer differently, and no answer serves both. Repair a new difference if at all possible: `abridged` and
 * the mark `short` change what people see, and leave the JSON as it was.
 */
import { taggedReleases } from './tags.ts'

export interface AcceptedDifference {
  /** The newest release that answered in the earlier way. */
  until: string
  /** How the typed lines begin. CHANGELOG.md must name each. Absent: all commands. */
  commands?: string[]
  difference: RegExp
}

/** The oldest first. */
export const releases = ['d4a7ea5', 'd245b1b', '3ba1838', 'da049b8a', ...taggedReleases]

const asksFirst = /^state: "(?:ok|queued)" is now "waiting"|^key (?:job|incident) is missing/

export const acceptedDifferences: AcceptedDifference[] = [
  { until: 'da049b8a', commands: ['doctor'], difference: /^cell Result: "has ([^"]+)" is now "has .*\1/ },

  { until: '3ba1838', commands: ['class cut'], difference: /^risk: "changes" is now "endangers"/ },
  { until: '3ba1838', commands: ['cluster info'], difference: /^cell Links: "(.+)" is now "link0: \1"/ },
  { until: '3ba1838', commands: ['incident show'], difference: /^state: "waiting" is now "failed"/ },
  { until: '3ba1838', commands: ['incident ack', 'incident take'], difference: /^state: "ok" is now "info"/ },
  { until: '3ba1838', commands: ['vm show'], difference: /^field CPU: "cores: (\d+)" is now "\1 cores?"/ },
  { until: '3ba1838', commands: ['help'], difference: /^code: "unknown-command-near" is now "none"/ },

  { until: 'd245b1b', commands: ['ha unrule', 'node drain', 'host drain'], difference: asksFirst },
  { until: 'd245b1b', commands: ['vm snapshot'], difference: /^code: .* is now "no-shared-snapshot-storage"/ },
  { until: 'd245b1b', commands: ['vm show', 'doctor'], difference: /^field (?:Console|Next step):/ },

  // d245b1b reworded nearly every label. Its own recording holds them from then on.
  { until: 'd4a7ea5', difference: /^(?:field|column|row|cell) / },
  { until: 'd4a7ea5', difference: /^code: "(?:gate-closed|not-paused|storage-in-use)" is now "(?!none)/ },
  { until: 'd4a7ea5', commands: ['ha relocate', 'incident resolve', 'vm create'], difference: asksFirst },
  { until: 'd4a7ea5', commands: ['incident ack'], difference: /^code: "none" is now "which-incident"/ },
]

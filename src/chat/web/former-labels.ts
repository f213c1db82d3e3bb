/**
 * Adds the English field labels of Quorum's first release to a message as aliases. Scripts that use the web API look up
 * fields by label, so they would break when a label is renamed.
 *
 * The aliases are only added to messages for the web chat, and are hidden from users.
 */
import { type Field, forPrograms, type Message } from '../../core/message.ts'

/**
 * A regular expression for the current label, the old label (which can refer to groups as `$1`), and optionally a
 * replacement that restores the old wording of the field's value.
 *
 * For example, the rule for `Requested state` gives the field `Requested state: started` the alias `Wanted: runs`.
 */
type LabelRename = [label: string, formerLabel: string, formerWords?: [words: RegExp, former: string]]

const stepValueRename: LabelRename[2] = [/^done$/, 'already so']

const labelRenames: LabelRename[] = [
  // Guests and storages.
  ['(.+: )?Guests', '$1Machines'],
  ['Uptime', 'Up for'],
  ['Timeout', 'Patience'],
  ['OS type', 'System'],
  ['Start at boot', 'Starts with its node'],
  ['Disks to delete', 'Disks that are lost'],
  ['Data to copy', 'To copy'],
  ['URL', 'From'],
  ['Free space', 'Free there'],
  ['Used by nodes', 'Seen by'],

  // Nodes and the cluster.
  ['Address to join', 'A host joins at'],
  ['Configuration version', 'Version of its configuration'],
  ['Hosts not in the cluster', 'Hosts not in it yet'],
  ['Failback disabled', 'Failback set aside'],
  ['For a longer maintenance', 'For longer'],
  ['Pending changes on (.+)', 'Waiting on $1'],
  ['Disk that will be ERASED', 'Disk that is ERASED'],
  ['Missing settings', 'Not said yet'],

  // HA and drills.
  ['Requested state', 'Wanted', [/started/, 'runs']],
  ['Max. restarts', 'Restarts tried on the same node'],
  ['Max. relocations', 'Other nodes tried'],
  ['Failback', 'Goes home when its node is back'],
  ['(.+): Strict', '$1: never elsewhere'],
  ['Affected guests', 'No longer looked after'],
  ['Quorum then', 'Afterwards'],
  ['Expected downtime', 'Runs again within', [/^at most /, '']],
  ['Guests must recover within', 'Must run again within'],
  ['Next drills', 'Next times'],
  ['Announced before each drill', 'Announced before'],
  ['Can start later by up to', 'May begin later by'],

  // Blueprint steps. Those that are still to be done start with a number.
  ['(\\d+. )?Create cluster (.+) on (.+)', '$1Cluster $2, from $3', stepValueRename],
  ['(\\d+. )?Join (.+) to cluster (.+)', '$1$2 in cluster $3', stepValueRename],
  ['(\\d+. )?VM (\\S+ \\(\\d+\\) on .+)', '$1Machine $2', stepValueRename],
  ['(\\d+. )?HA for (.+), requested state (.+)', '$1HA: $2, wanted $3', stepValueRename],
  ['(\\d+. )?HA node affinity rule (\\S+): (.+)', '$1HA: $2 prefers $3', stepValueRename],
  ['Not included', 'Not in it'],

  // Users, incidents and help.
  ['Roles on this path', 'Roles there'],
  ['Roles on (/.*)', 'Holds on $1', [/^none$/, 'nothing']],
  ['Users no longer in the directory', 'Who is gone', [/^kept$/, 'stays']],
  ['To get a role', 'Who gives roles'],
  ['Status', 'State'],
  ['Since', 'Began'],
  ['Reason', 'Work'],
  ['Alerted in this order', 'Called in this order'],
  ['Turn ends', 'This turn ends'],
  ['Maintenance windows', 'Announced work'],
  ['Effect', 'What it does'],
  ['Next step: (.+)', 'Next: $1'],
]

/** Renames that only apply if the command line matches the pattern. They take precedence over `labelRenames`. */
const labelRenamesByCommand: [command: RegExp, LabelRename][] = [
  [/^(?:node|host) drain /, ['(.+) \\((?:vm|ct):(\\d+)\\)', '$1 ($2)', [/it is a template/, 'a template']]],
  [/^access realm test /, ['Users no longer in the directory', 'Who is gone', [/^kept$/, 'would stay']]],
]

const rules = [...labelRenamesByCommand, ...labelRenames.map((rename) => [/^/, rename] as const)].map(
  ([command, [label, formerLabel, formerWords]]) => ({
    command,
    pattern: new RegExp(`^${label}$`),
    formerLabel,
    formerWords,
  }),
)

/** Appends the alias fields to the message, skipping any whose label is already used by a real field. */
export function withFormerLabels(message: Message): Message {
  const { fields = [] } = message
  const aliases = [...fields.flatMap((field) => findAlias(field, message.request?.line)), ...findVmid(message)].filter(
    (alias) => !fields.some(({ name }) => name === alias.name),
  )
  // `forPrograms` marks a field as hidden in the chat, so that only API clients see it.
  return aliases.length === 0 ? message : { ...message, fields: [...fields, ...aliases.map(forPrograms)] }
}

function findAlias({ name, value }: Field, line = ''): Field[] {
  const rule = rules.find(({ command, pattern }) => pattern.test(name) && command.test(line))
  if (!rule) return []

  const { pattern, formerLabel, formerWords } = rule
  return [{ name: name.replace(pattern, formerLabel), value: formerWords ? value.replace(...formerWords) : value }]
}

/** The commands whose cards used to have a `VMID` field. The VMID is now part of the title instead. */
const commandsWithVmidField = /^(?:vm|ct) (?:cdrom|delete|reboot|reset|resume|shutdown|start|stop|suspend) /

/** Rebuilds the old `VMID` field from the first number in the title that is followed by ` (`. */
function findVmid({ title, request }: Message): Field[] {
  const vmid = commandsWithVmidField.test(request?.line ?? '') ? /\b(\d+) \(/.exec(title)?.[1] : undefined
  return vmid === undefined ? [] : [{ name: 'VMID', value: vmid }]
}

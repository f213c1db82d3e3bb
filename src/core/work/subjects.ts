/**
 * Describes what each command affects, so that Quorum can work out which commands depend on each other.
 *
 * A subject is a string such as `guest:web1`, `guest:100`, `address:10.0.0.5`, `group:web`, `storage:nas` or
 * `node:pve1`. `guests-on:pve1` means everything that runs on that node. A command changes some subjects and only uses
 * others. For example, `vm clone web1 web2` uses `guest:web1` and changes `guest:web2`. As with a read-write lock, two
 * commands conflict if one changes something that the other changes or uses.
 *
 * Most subjects are derived from the kinds of a command's arguments. The command declares the rest, and a job adds what
 * its plan has determined.
 */
import { z } from 'zod'
import type { Command } from '../command.ts'
import type { OrderedJob, ReservedNodes } from '../order.ts'
import { describeArg, findChangingArgument } from '../values/args.ts'

export interface Subjects {
  changes: readonly string[]
  uses: readonly string[]
}

/** A wildcard for anything that any job changes. */
export const everything = '*'
/** The subject for the cluster's membership, that is, which nodes it has. */
export const members = 'members'
/** Used by commands that create a guest, so that a command with a VMID that doesn't exist yet can wait for them. */
export const nextVmid = 'next-vmid'
/** Used by commands whose guests may end up on a node that the user didn't specify. */
export const anyNode = 'guests-on:*'
/**
 * Used by commands that are refused while any node is offline. They wait for all earlier work on a node, also for a
 * colleague's, which the wildcard `node:*` wouldn't cover. They don't hold later work back, such as `node wake`.
 */
export const allNodes = 'all-nodes'
/** The subject that marks a job with `ReservedNodes`. It appears in the job's `changes`. */
const reservation = 'reservation'

/**
 * The subjects of a command that takes a node out of service or brings it back. Whether that is allowed depends on the
 * other nodes and on HA.
 */
export const wholeNode: Subjects = {
  changes: ['node:{node}', 'guests-on:{node}'],
  uses: ['node:*', 'member:*', 'ha', anyNode],
}
/** The subjects of a command that creates a guest. */
export const newGuest: Subjects = { changes: [], uses: [nextVmid, 'guests-on:{node}', 'storage:{storage}'] }

type Values = Readonly<Record<string, string>>

/**
 * Returns the subjects of a command line, given the command and its argument values. A command has none if it is
 * read-only, needs no cluster or never waits for other commands.
 *
 * In a declared subject, a placeholder such as `{node}` expands to each value of that argument. If the argument is
 * omitted, `{node}` becomes the wildcard `*`, while a subject with `{node?}` is dropped.
 */
export function listLineSubjects(command: Command, values: Values): Subjects {
  const changingArgument = findChangingArgument(command.args)
  const isRead = command.risk === 'reads' || (changingArgument !== undefined && !(changingArgument in values))
  const hasNoSubjects = isRead || command.scope !== 'cluster' || command.waitsForCommands?.only?.length === 0
  if (hasNoSubjects) return { changes: [], uses: [] }

  const givenNames = Object.keys(values).filter((name) => Object.hasOwn(command.args.shape, name))
  const declarations = [command.subjects ?? {}, ...givenNames.map((name) => getArgumentPatterns(name, command, values))]

  const fill = (patterns: readonly string[] = []): string[] =>
    patterns.flatMap((pattern) => fillPattern(pattern, values))
  return {
    changes: declarations.flatMap(({ changes }) => fill(changes)),
    uses: declarations.flatMap(({ uses }) => fill(uses)),
  }
}

/** The names of arguments that hold a list of guests. */
const guestListArguments = ['guests', 'vmids']
/** The names of arguments whose guest is only copied, not changed. */
const copySourceArguments = ['source', 'template']

/** Returns the names and VMIDs that a command line uses to refer to guests that must already exist. */
export function listGuestReferences({ args }: Command, values: Values): string[] {
  const isReference = (name: string): boolean =>
    guestListArguments.includes(name) || describeArg(args.shape[name] as z.ZodType).kind === 'guest'
  const givenNames = Object.keys(values).filter((name) => Object.hasOwn(args.shape, name) && isReference(name))
  return listNames(
    givenNames.flatMap((name) => fillPattern(`guest:{${name}}`, values)),
    'guest',
  )
}

/** Returns the names in the subjects of the given kinds, such as `web1` for `guest:web1`. Skips wildcards. */
export const listNames = (subjects: readonly string[], ...kinds: string[]): string[] =>
  subjects
    .filter((subject) => kinds.some((kind) => subject.startsWith(`${kind}:`)) && !subject.endsWith('*'))
    .map((subject) => subject.slice(subject.indexOf(':') + 1))

/** Returns whether the subjects change guests that are selected by node, tag or pool rather than by name. */
export const changesSelection = ({ changes }: Subjects): boolean =>
  listNames(changes, 'guests-on', 'tag', 'pool').length > 0

/** Returns the subject patterns that an argument implies, such as `storage:{storage}`. */
function getArgumentPatterns(name: string, { args }: Command, values: Values): Partial<Subjects> {
  const { kind, names, lists } = describeArg(args.shape[name] as z.ZodType)
  const changes = (prefix: string): Partial<Subjects> => ({ changes: [`${prefix}:{${name}}`] })
  const uses = (prefix: string): Partial<Subjects> => ({ uses: [`${prefix}:{${name}}`] })

  if (guestListArguments.includes(name)) return changes('guest')
  if (name === 'bridge') return uses('bridge')
  if (names === 'group') return uses('group')
  if (names === 'image') return uses('file')
  if (lists === 'rankedNodes') return uses('member')

  // In `vm stop pool:lab` the pool selects the guests to change, but in `vm create pool:lab` it only receives a guest.
  const isSelection = 'vmids' in args.shape && values.guest === undefined
  const changesOrUses = isSelection ? changes : uses
  switch (kind) {
    case 'guest':
      return copySourceArguments.includes(name) ? uses('guest') : changes('guest')
    case 'name':
    case 'vmid':
      return changes('guest')
    case 'node':
      return changesOrUses('guests-on')
    case 'pool':
      return changesOrUses('pool')
    case 'tag':
    case 'tags':
      return changesOrUses('tag')
    case 'address':
      // `dhcp` has no digits and claims no address.
      return /\d/.test(values[name]!) ? changes('address') : {}
    case 'storage':
      return uses('storage')
    case 'disk':
      // Only a value such as `nas:32G` names a storage.
      return values[name]!.includes(':') ? uses('storage') : {}
    case 'iso':
    case 'template':
      return { uses: [`file:{${name}}`, values[name]!.includes(':') ? `storage:{${name}}` : 'storage:*'] }
    default:
      return {}
  }
}

/** Expands a pattern such as `tag:{tags}` to one subject per item in the argument's value. */
function fillPattern(pattern: string, values: Values): string[] {
  const [, kind, argument, optionalMark] = /^(.+):\{(\w+)(\??)\}$/.exec(pattern) ?? []
  if (kind === undefined || argument === undefined) return [pattern]

  const items = (values[argument] ?? (optionalMark ? '' : '*')).toLowerCase().split(/[,;\s]+/)
  return items.filter(Boolean).map((item) => `${kind}:${toName(kind, item)}`)
}

/**
 * Reduces an argument value to the name used in its subject: `vm:100` becomes `100`, `nas:iso/a.iso` becomes `a.iso`,
 * `10.0.0.5/24` becomes `10.0.0.5`, and `pve1:2` becomes `pve1`.
 */
function toName(kind: string, item: string): string {
  if (kind === 'guest') return item.replace(/^(?:vm|ct):/, '')
  if (kind === 'file') return item.replace(/\?.*/, '').split('/').at(-1)!
  return item.split(kind === 'address' ? '/' : ':')[0]!
}

/**
 * Returns the subjects that other commands must leave alone while nodes are reserved. The guests are listed by VMID,
 * because HA moves them off those nodes.
 */
export function listReservedSubjects({ nodes, vmids }: ReservedNodes): Subjects {
  const nodeSubjects = nodes.flatMap((node) => [`node:${node.toLowerCase()}`, `guests-on:${node.toLowerCase()}`])
  return {
    changes: [...nodeSubjects, reservation],
    uses: [...vmids.map((vmid) => `guest:${vmid}`), 'ha', 'ceph', members],
  }
}

export const reservesNodes = ({ changes }: Subjects): boolean => changes.includes(reservation)

const Placement = z.object({ vmid: z.number(), node: z.string(), target: z.string(), storage: z.string() }).partial()

/**
 * Returns the subjects of a job. These are the subjects of its command line, with wildcards and guest selections
 * replaced by what the plan actually chose.
 */
export function listJobSubjects(job: OrderedJob, command: Command | undefined, locks: readonly string[]): Subjects {
  if (job.drilled) return listReservedSubjects(job.drilled)

  const line = command ? listLineSubjects(command, job.values) : { changes: [], uses: [] }
  const isSelection = command !== undefined && 'vmids' in command.args.shape

  // Drop `guest:*` and selections such as `tag:lab`. The job's locks list the guests that were actually selected.
  const changes = line.changes.filter((subject) =>
    subject.startsWith('guest:') ? subject !== 'guest:*' : !isSelection,
  )
  changes.push(...locks.filter((lock) => lock.startsWith('guest:')))
  changes.push(...listNames(locks, 'file').map((volume) => `file:${toName('file', volume.toLowerCase())}`))

  // Replace the node and storage wildcards with the destination from the job's payload.
  const { vmid, node = job.node, target = '*', storage = '*' } = Placement.safeParse(job.payload).data ?? {}
  // A command that creates a guest uses `nextVmid`, and puts the guest on `node`. Other commands use `target`.
  const destination = line.uses.includes(nextVmid) ? node : target
  const chosen: Record<string, string> = { [anyNode]: `guests-on:${destination}`, 'storage:*': `storage:${storage}` }
  const uses = line.uses.map((subject) => chosen[subject]?.toLowerCase() ?? subject)
  // An HA change doesn't lock its guest, and another command may refer to that guest only by VMID.
  uses.push(...(job.seen?.vmids ?? []).map((seenVmid) => `guest:${seenVmid}`))
  if (job.usesHa) uses.push('ha')
  if (vmid !== undefined) uses.push(`guests-on:${node.toLowerCase()}`)
  return { changes, uses: uses.filter((subject) => subject !== everything) }
}

/** Removes wildcard subjects, except for `everything` in `uses`. */
export const withoutWildcards = ({ changes, uses }: Subjects): Subjects => ({
  changes: changes.filter((subject) => !subject.endsWith('*')),
  uses: uses.filter((subject) => !subject.endsWith(':*')),
})

/** Returns a predicate that checks whether a subject matches any of `subjects`. Wildcards work on both sides. */
export function matchAny(subjects: readonly string[]): (subject: string) => boolean {
  const exact = new Set(subjects)
  const prefixes = subjects.filter((subject) => subject.endsWith('*')).map((wildcard) => wildcard.slice(0, -1))
  // Also add the wildcards that cover these subjects, in case the subject being tested is a wildcard.
  for (const subject of subjects) exact.add(everything).add(subject.replace(/:.*/, ':*'))

  return (subject) => exact.has(subject) || prefixes.some((prefix) => subject.startsWith(prefix))
}

/**
 * Returns a predicate that checks whether an earlier command could affect the outcome of the `later` one. The matchers
 * are built once, because each command is compared with every unfinished job.
 */
export function matchDependencies(later: Subjects): (earlier: Subjects) => boolean {
  if (later.uses.includes(everything)) return () => true

  const uses = later.uses.map((subject) => (subject === allNodes ? 'node:*' : subject))
  const isNeeded = matchAny([...later.changes, ...uses])
  const isChanged = matchAny(later.changes)
  // Ignore an earlier command's use of `guest:*`. `storage remove` waits for any guest that may be moving off the
  // storage, but should only delay the commands that mention that storage.
  const conflictsWithEarlierUse = (subject: string): boolean => subject !== 'guest:*' && isChanged(subject)

  // A plan that chooses a node avoids a reserved one, so it needn't wait for that job. HA doesn't avoid that
  // node, so this only applies if the command doesn't use HA.
  const usesWhileReserved = uses.includes('ha') ? uses : uses.filter((subject) => subject !== anyNode)
  const isNeededWhileReserved = matchAny([...later.changes, ...usesWhileReserved])

  return (earlier) =>
    earlier.changes.some(reservesNodes(earlier) ? isNeededWhileReserved : isNeeded) ||
    earlier.uses.some(conflictsWithEarlierUse)
}

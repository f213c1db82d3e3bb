/**
 * Says what a command is about, so that Quorum can tell which commands depend on each other.
 *
 * A subject is a name such as `guest:web1`, `guest:100`, `address:10.0.0.5`, `group:web`, `storage:nas` or `node:pve1`.
 * `guests-on:pve1` stands for whatever runs on that node. A command changes some subjects and only uses others:
 * `vm clone web1 web2` uses `guest:web1` and changes `guest:web2`. As with a read-write lock, two commands conflict if
 * one changes what the other changes or uses.
 *
 * Most subjects follow from the kinds of the arguments. A command declares the rest, and a job adds what its plan has found.
 */
import { z } from 'zod'
import type { Command } from '../command.ts'
import type { DrillTargets, OrderedJob } from '../order.ts'
import { describeArg } from '../values/args.ts'

export interface Subjects {
  changes: readonly string[]
  uses: readonly string[]
}

/** Whatever any job changes. */
export const everything = '*'
/** Which nodes the cluster has. */
export const members = 'members'
/** A command that creates a guest uses this, so that a line with a VMID that does not exist yet can wait for it. */
export const nextVmid = 'next-vmid'
/** A command uses this if its guests may end up on a node that its line does not name. */
export const anyNode = 'guests-on:*'
/** The job of a drill changes this. */
const drill = 'drill'

/** For a command that takes a node out of service or returns it. Whether it may do so depends on the other nodes and on HA. */
export const wholeNode: Subjects = {
  changes: ['node:{node}', 'guests-on:{node}'],
  uses: ['node:*', 'member:*', 'ha', anyNode],
}
export const newGuest: Subjects = { changes: [], uses: [nextVmid, 'guests-on:{node}', 'storage:{storage}'] }

type Values = Readonly<Record<string, string>>

/**
 * The subjects of a line. In a declared one, `{node}` is each value of that argument. If the line leaves it out, `{node}`
 * is the wildcard `*`, and `{node?}` is nothing. A command that only reads, or needs no cluster, has no subjects.
 */
export function listLineSubjects(command: Command, values: Values): Subjects {
  const isRead = command.risk === 'reads' || (command.readsWithout !== undefined && !(command.readsWithout in values))
  const isApart = isRead || command.cluster === false || command.waitsOnlyFor?.length === 0
  if (isApart) return { changes: [], uses: [] }

  const given = Object.keys(values).filter((name) => Object.hasOwn(command.args.shape, name))
  const declarations = [command.subjects ?? {}, ...given.map((name) => declareArgument(name, command, values))]

  const fill = (patterns: readonly string[] = []): string[] => patterns.flatMap((one) => fillPattern(one, values))
  return {
    changes: declarations.flatMap(({ changes }) => fill(changes)),
    uses: declarations.flatMap(({ uses }) => fill(uses)),
  }
}

const guestLists = ['guests', 'vmids']
const copiedGuests = ['source', 'template']

/** The names and VMIDs by which a line refers to guests that must exist. */
export function listGuestReferences({ args }: Command, values: Values): string[] {
  const isReference = (name: string): boolean =>
    guestLists.includes(name) || describeArg(args.shape[name] as z.ZodType).kind === 'guest'
  const given = Object.keys(values).filter((name) => Object.hasOwn(args.shape, name) && isReference(name))
  return listNames(
    given.flatMap((name) => fillPattern(`guest:{${name}}`, values)),
    'guest',
  )
}

/** The names in the subjects of some kinds: `web1` for `guest:web1`. */
export const listNames = (subjects: readonly string[], ...kinds: string[]): string[] =>
  subjects
    .filter((subject) => kinds.some((kind) => subject.startsWith(`${kind}:`)) && !subject.endsWith('*'))
    .map((subject) => subject.slice(subject.indexOf(':') + 1))

/** Whether it changes guests that it does not name. */
export const changesSelection = ({ changes }: Subjects): boolean =>
  listNames(changes, 'guests-on', 'tag', 'pool').length > 0

function declareArgument(name: string, { args }: Command, values: Values): Partial<Subjects> {
  const { kind, names, lists } = describeArg(args.shape[name] as z.ZodType)
  const changes = (prefix: string): Partial<Subjects> => ({ changes: [`${prefix}:{${name}}`] })
  const uses = (prefix: string): Partial<Subjects> => ({ uses: [`${prefix}:{${name}}`] })

  if (guestLists.includes(name)) return changes('guest')
  if (name === 'bridge') return uses('bridge')
  if (names === 'group') return uses('group')
  if (names === 'image') return uses('file')
  if (lists === 'rankedNodes') return uses('member')

  // In `vm stop pool:lab` the pool selects the guests, and in `vm create pool:lab` it only receives one.
  const isSelection = 'vmids' in args.shape && values.guest === undefined
  const selects = isSelection ? changes : uses
  switch (kind) {
    case 'guest':
      return copiedGuests.includes(name) ? uses('guest') : changes('guest')
    case 'name':
    case 'vmid':
      return changes('guest')
    case 'node':
      return selects('guests-on')
    case 'pool':
      return selects('pool')
    case 'tag':
    case 'tags':
      return selects('tag')
    case 'address':
      return /\d/.test(values[name]!) ? changes('address') : {}
    case 'storage':
      return uses('storage')
    case 'disk':
      return values[name]!.includes(':') ? uses('storage') : {}
    case 'iso':
    case 'template':
      return { uses: [`file:{${name}}`, values[name]!.includes(':') ? `storage:{${name}}` : 'storage:*'] }
    default:
      return {}
  }
}

function fillPattern(pattern: string, values: Values): string[] {
  const [, kind, argument, optionalMark] = /^(.+):\{(\w+)(\??)\}$/.exec(pattern) ?? []
  if (kind === undefined || argument === undefined) return [pattern]

  const items = (values[argument] ?? (optionalMark ? '' : '*')).toLowerCase().split(/[,;\s]+/)
  return items.filter(Boolean).map((item) => `${kind}:${toName(kind, item)}`)
}

/** Gives `100` for `vm:100`, `a.iso` for `nas:iso/a.iso`, `10.0.0.5` for `10.0.0.5/24`, and `pve1` for `pve1:2`. */
function toName(kind: string, item: string): string {
  if (kind === 'guest') return item.replace(/^(?:vm|ct):/, '')
  if (kind === 'file') return item.replace(/\?.*/, '').split('/').at(-1)!
  return item.split(kind === 'address' ? '/' : ':')[0]!
}

/** Returns what would spoil a drill. Its guests are listed by VMID, because HA moves them away from its node. */
export function listDrillSubjects({ nodes, vmids }: DrillTargets): Subjects {
  const nodeSubjects = nodes.flatMap((node) => [`node:${node.toLowerCase()}`, `guests-on:${node.toLowerCase()}`])
  return {
    changes: [...nodeSubjects, drill],
    uses: [...vmids.map((vmid) => `guest:${vmid}`), 'ha', 'ceph', members],
  }
}

export const isDrill = ({ changes }: Subjects): boolean => changes.includes(drill)

const Placement = z.object({ vmid: z.number(), node: z.string(), target: z.string(), storage: z.string() }).partial()

/** The subjects of a job: those of its line, with what its plan has chosen in place of a `*` or a selection of guests. */
export function listJobSubjects(job: OrderedJob, command: Command | undefined, locks: readonly string[]): Subjects {
  if (job.drilled) return listDrillSubjects(job.drilled)

  const line = command ? listLineSubjects(command, job.values) : { changes: [], uses: [] }
  const isSelection = command !== undefined && 'vmids' in command.args.shape

  const changes = line.changes.filter((subject) =>
    subject.startsWith('guest:') ? subject !== 'guest:*' : !isSelection,
  )
  changes.push(...locks.filter((lock) => lock.startsWith('guest:')))
  changes.push(...listNames(locks, 'file').map((volume) => `file:${toName('file', volume.toLowerCase())}`))

  const { vmid, node = job.node, target = '*', storage = '*' } = Placement.safeParse(job.payload).data ?? {}
  const destination = line.uses.includes(nextVmid) ? node : target
  const chosen: Record<string, string> = { [anyNode]: `guests-on:${destination}`, 'storage:*': `storage:${storage}` }
  const uses = line.uses.map((subject) => chosen[subject]?.toLowerCase() ?? subject)
  // A change of HA locks no guest, and another line may know that guest only by its VMID.
  uses.push(...(job.seen?.vmids ?? []).map((seen) => `guest:${seen}`))
  if (job.usesHa) uses.push('ha')
  if (vmid !== undefined) uses.push(`guests-on:${node.toLowerCase()}`)
  return { changes, uses: uses.filter((subject) => subject !== everything) }
}

/**
 * A wildcard counts only among one person's own lines: `vm create web1` waits for their `storage add`, since they may
 * mean that storage, but not for a colleague's.
 */
export const withoutWildcards = ({ changes, uses }: Subjects): Subjects => ({
  changes: changes.filter((subject) => !subject.endsWith('*')),
  uses: uses.filter((subject) => !subject.endsWith(':*')),
})

/** Returns a test for whether a subject is one of these. A wildcard on either side counts. */
export function matchAny(subjects: readonly string[]): (subject: string) => boolean {
  const exact = new Set(subjects)
  const prefixes = subjects.filter((subject) => subject.endsWith('*')).map((wildcard) => wildcard.slice(0, -1))
  for (const subject of subjects) exact.add(everything).add(subject.replace(/:.*/, ':*'))

  return (subject) => exact.has(subject) || prefixes.some((prefix) => subject.startsWith(prefix))
}

/**
 * Returns a test for whether the later command could end differently once an earlier one has ended. It is made once,
 * since a line is compared with every unfinished job.
 */
export function matchDependencies(later: Subjects): (earlier: Subjects) => boolean {
  if (later.uses.includes(everything)) return () => true

  const isNeeded = matchAny([...later.changes, ...later.uses])
  const isChanged = matchAny(later.changes)
  // `storage remove` waits for any guest that may be leaving the storage, but holds back only those that name it.
  const isDisturbed = (subject: string): boolean => subject !== 'guest:*' && isChanged(subject)

  // A plan that chooses a node avoids the node of a drill, so it need not wait for the drill. HA avoids no node.
  const usesBesideDrill = later.uses.includes('ha') ? later.uses : later.uses.filter((subject) => subject !== anyNode)
  const isNeededFromDrill = matchAny([...later.changes, ...usesBesideDrill])

  return (earlier) =>
    earlier.changes.some(isDrill(earlier) ? isNeededFromDrill : isNeeded) || earlier.uses.some(isDisturbed)
}

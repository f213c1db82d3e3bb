/**
 * The zod schema of the `checks` in a lesson file, which define when a student has reached the goal. The keys are
 * documented for teachers in docs/guide/lesson-files.md.
 *
 * Each check is a YAML map, and one of its keys determines its kind. For example,
 * `{ guest: web1, state: running, node: pve2 }` checks a guest, and `{ offline: any }` requires one node to be offline.
 *
 * In the schemas below, `map` is an object without unknown keys, `scalar(kind)` a single value of that kind, `wordOf`
 * one of a fixed set of words, and `listOf(item, n)` a list of 1 to `n` items.
 */
import { z } from 'zod'
import { map } from '../../../config/kinds.ts'
import { scalar, wordList } from '../../blueprints/schema.ts'
import {
  byFirstKey,
  lessonText,
  listOf,
  nodeList,
  nodeName,
  parseWith,
  refuse,
  singleText,
  wordOf,
} from '../lessons/values.ts'
import { type Criterion, criteria, hypervisors } from '../platforms.ts'
import { nodeNames } from '../starting-steps.ts'

/** The wildcard that a lesson can use instead of a name, to leave the choice to the student. */
export const anyValue = 'any'

const flag = scalar('boolean').optional()

const anyOr = <T>(schema: z.ZodType<T>): z.ZodType<T | typeof anyValue> =>
  z.unknown().transform((value, context) => (value === anyValue ? anyValue : parseWith(schema, value, context)))

/**
 * Optional overrides that every check accepts. `says` replaces the messages of a failed check, so that they don't give
 * the answer away, and `solution` replaces the commands in the last hint.
 */
const overrides = { says: lessonText(300).optional(), solution: listOf(singleText(300), 8).optional() }

/** A required weight for `learn compare`, such as `ha:3`. */
const weight: z.ZodType<[Criterion, number]> = singleText(30).transform((written, context) => {
  const [, name, value] = /^(\w+):([0-5])$/.exec(written) ?? []
  const criterion = criteria.find((candidate) => candidate === name)
  return criterion ? [criterion, Number(value)] : refuse(context, 'weight', { words: criteria.join(', ') })
})

const guest = map({
  guest: scalar('guestName'),
  // `is` restricts the kind of guest, and `node` lists the nodes that it may be on.
  is: wordOf(['vm', 'clone', 'container']).optional(),
  state: wordOf(['running', 'stopped', 'deleted']).optional(),
  node: nodeList.optional(),
  // These three are minimums.
  cores: scalar('cores').optional(),
  memory: scalar('size').optional(),
  disk: scalar('size').optional(),
  storage: scalar('storage').optional(),
  iso: scalar('word').optional(),
  bridge: scalar('word').optional(),
  snapshot: scalar('word').optional(),
  unlocked: flag,
  connected: flag,
  ha: flag,
  // The nodes in the order of their HA priorities. `startsAnywhere` means that nothing ties the guest to a node.
  prefers: anyOr(nodeList).optional(),
  startsAnywhere: flag,
  // These three are about the guest's history: it was never interrupted, it was started while a node was offline, or it
  // ran again elsewhere after its node went down.
  neverStopped: flag,
  startedWithout: anyOr(nodeName).optional(),
  survived: listOf(wordOf(['shutdown', 'crash']), 2).optional(),
  ...overrides,
})

/**
 * The schema of one check. Its `kind` is the first of these keys that it has. `guest` must come first, because a guest
 * check can also have the keys `storage` and `bridge`.
 */
export const checkSchema = byFirstKey({
  guest,
  online: map({ online: nodeList, ...overrides }),
  offline: map({ offline: anyOr(nodeName), ...overrides }),
  cluster: map({ cluster: scalar('clusterName'), nodes: nodeList.default([...nodeNames]), ...overrides }),
  updates: map({ updates: nodeList, ...overrides }),
  bridge: map({
    bridge: scalar('word'),
    card: wordOf(['eno1', 'eno2']).default('eno2'),
    nodes: nodeList.default([...nodeNames]),
    ...overrides,
  }),
  storage: map({ storage: scalar('storage'), content: wordList('content').default(['images']), ...overrides }),
  ceph: map({ ceph: wordOf(['healthy', 'rebuilt']), node: nodeName.optional(), ...overrides }),
  comparison: map({
    // The platforms that must win in `learn compare`. `order` lists criteria from the highest weight to the lowest.
    comparison: anyOr(listOf(wordOf(hypervisors.map(({ name }) => name)), hypervisors.length)),
    weights: listOf(weight, criteria.length).default([]),
    order: listOf(wordOf(criteria), criteria.length).default([]),
    ...overrides,
  }),
})

export type GoalCheck = z.output<typeof checkSchema>
export type CheckOf<K extends GoalCheck['kind']> = Extract<GoalCheck, { kind: K }>

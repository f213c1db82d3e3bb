/**
 * The schema of the `checks` in a lesson file, which say when a student has reached the goal.
 * docs/guide/lesson-files.md describes them for teachers.
 *
 * A check is a map whose kind is named by one of its keys. For example, `{ guest: web1, state: running, node: pve2 }`
 * is a check of a guest, and `{ offline: any }` wants one node to be off.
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

/** In place of a name it leaves the choice to the student. */
export const any = 'any'

const flag = scalar('boolean').optional()

const anyOr = <T>(schema: z.ZodType<T>): z.ZodType<T | typeof any> =>
  z.unknown().transform((value, context) => (value === any ? any : parseWith(schema, value, context)))

/** `says` replaces the sentences of a failed check, so that they give nothing away. `solution` replaces its commands. */
const wording = { says: lessonText(300).optional(), solution: listOf(singleText(300), 8).optional() }

const weight: z.ZodType<[Criterion, number]> = singleText(30).transform((written, context) => {
  const [, name, value] = /^(\w+):([0-5])$/.exec(written) ?? []
  const criterion = criteria.find((candidate) => candidate === name)
  return criterion ? [criterion, Number(value)] : refuse(context, 'weight', { words: criteria.join(', ') })
})

const guest = map({
  guest: scalar('guestName'),
  is: wordOf(['vm', 'clone', 'container']).optional(),
  state: wordOf(['running', 'stopped', 'deleted']).optional(),
  node: nodeList.optional(),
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
  prefers: anyOr(nodeList).optional(),
  startsAnywhere: flag,
  neverStopped: flag,
  startedWithout: anyOr(nodeName).optional(),
  survived: listOf(wordOf(['shutdown', 'crash']), 2).optional(),
  ...wording,
})

/** `guest` is first, because a check of a guest may also have the keys `storage` and `bridge`. */
export const checkSchema = byFirstKey({
  guest,
  online: map({ online: nodeList, ...wording }),
  offline: map({ offline: anyOr(nodeName), ...wording }),
  cluster: map({ cluster: scalar('clusterName'), nodes: nodeList.default([...nodeNames]), ...wording }),
  updates: map({ updates: nodeList, ...wording }),
  bridge: map({
    bridge: scalar('word'),
    card: wordOf(['eno1', 'eno2']).default('eno2'),
    nodes: nodeList.default([...nodeNames]),
    ...wording,
  }),
  storage: map({ storage: scalar('storage'), content: wordList('content').default(['images']), ...wording }),
  ceph: map({ ceph: wordOf(['healthy', 'rebuilt']), node: nodeName.optional(), ...wording }),
  comparison: map({
    comparison: anyOr(listOf(wordOf(hypervisors.map(({ name }) => name)), hypervisors.length)),
    weights: listOf(weight, criteria.length).default([]),
    order: listOf(wordOf(criteria), criteria.length).default([]),
    ...wording,
  }),
})

export type GoalCheck = z.output<typeof checkSchema>
export type CheckOf<K extends GoalCheck['kind']> = Extract<GoalCheck, { kind: K }>

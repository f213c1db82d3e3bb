/**
 * The schema of the `checks` in a lesson file, which say when a student has reached the goal.
 * docs/guide/lesson-files.md describes them for teachers.
 *
 * A check is a map whose kind is named by one of its keys. For example, `{ guest: web1, state: running, node: pve2 }`
 * is a check of a guest, and `{ offline: any }` wants one node to be off.
 */
import { z } from 'zod'
import { leaf, map, wordList } from '../../blueprints/schema.ts'
import { byFirstKey, listOf, nodeList, nodeName, oneOf, parseWith, plainText, refuse, text } from '../lessons/values.ts'
import { type Criterion, criteria, platforms } from '../platforms.ts'
import { nodeNames } from '../starting-steps.ts'

/** In place of a name it leaves the choice to the student. */
export const any = 'any'

const flag = leaf('boolean').optional()

const anyOr = <T>(schema: z.ZodType<T>): z.ZodType<T | typeof any> =>
  z.unknown().transform((value, context) => (value === any ? any : parseWith(schema, value, context)))

/** `says` replaces the sentences of a failed check, so that they give nothing away. `solution` replaces its commands. */
const wording = { says: text(300).optional(), solution: listOf(plainText(300), 8).optional() }

const weight: z.ZodType<[Criterion, number]> = plainText(30).transform((written, context) => {
  const [, name, value] = /^(\w+):([0-5])$/.exec(written) ?? []
  const criterion = criteria.find((candidate) => candidate === name)
  return criterion ? [criterion, Number(value)] : refuse(context, 'weight', { words: criteria.join(', ') })
})

const guest = map({
  guest: leaf('guestName'),
  is: oneOf(['vm', 'clone', 'container']).optional(),
  state: oneOf(['running', 'stopped', 'deleted']).optional(),
  node: nodeList.optional(),
  cores: leaf('cores').optional(),
  memory: leaf('size').optional(),
  disk: leaf('size').optional(),
  storage: leaf('storage').optional(),
  iso: leaf('word').optional(),
  bridge: leaf('word').optional(),
  snapshot: leaf('word').optional(),
  unlocked: flag,
  connected: flag,
  ha: flag,
  prefers: anyOr(nodeList).optional(),
  startsAnywhere: flag,
  neverStopped: flag,
  startedWithout: anyOr(nodeName).optional(),
  survived: listOf(oneOf(['shutdown', 'crash']), 2).optional(),
  ...wording,
})

/** `guest` is first, because a check of a guest may also have the keys `storage` and `bridge`. */
export const checkSchema = byFirstKey({
  guest,
  online: map({ online: nodeList, ...wording }),
  offline: map({ offline: anyOr(nodeName), ...wording }),
  cluster: map({ cluster: leaf('clusterName'), nodes: nodeList.default([...nodeNames]), ...wording }),
  updates: map({ updates: nodeList, ...wording }),
  bridge: map({
    bridge: leaf('word'),
    card: oneOf(['eno1', 'eno2']).default('eno2'),
    nodes: nodeList.default([...nodeNames]),
    ...wording,
  }),
  storage: map({ storage: leaf('storage'), content: wordList('content').default(['images']), ...wording }),
  ceph: map({ ceph: oneOf(['healthy', 'rebuilt']), node: nodeName.optional(), ...wording }),
  comparison: map({
    comparison: anyOr(listOf(oneOf(platforms.map(({ name }) => name)), platforms.length)),
    weights: listOf(weight, criteria.length).default([]),
    order: listOf(oneOf(criteria), criteria.length).default([]),
    ...wording,
  }),
})

export type Check = z.output<typeof checkSchema>
export type CheckOf<K extends Check['kind']> = Extract<Check, { kind: K }>

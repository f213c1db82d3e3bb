/**
 * The schema of a blueprint: one YAML file that describes a cluster with its storages, guests, HA and drills. Lesson
 * files reuse it.
 *
 * People write these files by hand, so a value is converted to text and parsed by its kind: `cores: 2` and `cores: "2"`
 * are the same, and so are `[images, iso]` and `images,iso`. An error carries a code and the expected kind in place of
 * zod's English message, so that it can be shown in the reader's language.
 */
import { z } from 'zod'
import { presets } from '../../cluster/guests/create/presets.ts'
import { detectContentType, parseChecksum, parseDownloadUrl } from '../../cluster/storage/download.ts'
import {
  contentTypes,
  dependentStorageArgs,
  forEachStorageArg,
  storageTypes,
} from '../../cluster/storage/storage-params.ts'
import { map } from '../../config/kinds.ts'
import { parseSize } from '../../core/values/args.ts'
import { parseBoolean } from '../../core/values/boolean.ts'
import { parseChoice } from '../../core/values/choice.ts'
import { parseDurationMs } from '../../core/values/duration.ts'
import { findAmbiguousNumber } from '../../core/values/number.ts'
import { cleanName } from '../../syntax/pasted.ts'
import type { blueprintEn } from './texts.ts'

/** A mistake in a blueprint, and its position in the file. */
export type BlueprintFault = Issue & {
  line: number
  column: number
  /** Such as `guests[0].disk`. */
  path: string
}

export type FaultCode = keyof (typeof blueprintEn)['faults']
export type Expected = keyof typeof parsers

export interface Blueprints {
  /** Undefined when no folder is configured. */
  list(): Promise<string[] | undefined>
  /** Undefined when the file does not exist. */
  read(name: string): Promise<{ blueprint: Blueprint } | { faults: BlueprintFault[] } | undefined>
  /** The text of a blueprint file; the inverse of `read`. */
  write(blueprint: Blueprint): string
}

const nodeName = /^[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?$/
const guestName = /^(?=.{1,63}$)[a-z0-9](?:[a-z0-9-]*[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]*[a-z0-9])?)*$/i
const matching = (pattern: RegExp) => (text: string) => (pattern.test(text) ? text : undefined)
const integerBetween = (min: number, max: number) => (text: string) => {
  const number = /^\d{1,9}$/.test(text) ? Number(text) : Number.NaN
  return number >= min && number <= max ? number : undefined
}

/** One parser for each kind of value. Undefined: the text is not valid. */
const parsers = {
  clusterName: matching(/^[A-Za-z][A-Za-z0-9-]{0,14}$/),
  node: matching(nodeName),
  cidr: matching(/^[\da-fA-F:.]+\/\d{1,3}$/),
  storage: matching(/^[A-Za-z][\w.-]*[A-Za-z0-9]$/),
  word: matching(/^\S+$/),
  vmid: integerBetween(100, 999_999_999),
  guestName: matching(guestName),
  cores: integerBetween(1, 512),
  size: (text: string) => (parseSize(text, 'M') === undefined ? undefined : text),
  /** Such as `Storage:32G`. */
  disk: (text: string) => {
    const [, storage, size] = /^([A-Za-z][\w.-]*):(\d.*)$/.exec(text) ?? []
    return size !== undefined && parseSize(size, 'G') !== undefined ? { storage: storage!, size } : undefined
  },
  /** Such as `NASAccess:iso/Win11.iso`. */
  iso: matching(/^[A-Za-z][\w.-]*:iso\/[^/\s]+$/),
  priority: integerBetween(0, 1000),
  tries: integerBetween(0, 10),
  boolean: parseBoolean,
  preset: (text: string) => parseChoice(presets, text),
  storageType: (text: string) => parseChoice(blueprintStorageTypes, text),
  content: (text: string) => parseChoice(contentTypes, text),
  state: (text: string) => parseChoice(haStates, text),
  drill: (text: string) => parseChoice(drillKinds, text),
  duration: (text: string) => (parseDurationMs(text) === undefined ? undefined : text),
  /** A URL without a password that does not lead to the node itself. */
  url: (text: string) => {
    try {
      return parseDownloadUrl(text) && text
    } catch {
      return undefined
    }
  },
  /** A file name with a known ending, such as `debian-12.iso`. */
  file: (text: string) => (/^[-\w.]+$/.test(text) && detectContentType(text) ? text : undefined),
  checksum: (text: string) => parseChecksum(text)?.sum,
} as const

/** `ceph` sets up Ceph on the nodes; `rbd` only adds a pool that exists. */
const blueprintStorageTypes = [...storageTypes, 'ceph'] as const
const haStates = ['started', 'stopped', 'disabled', 'ignored'] as const
const drillKinds = ['shutdown', 'power', 'network'] as const

type Value<K extends Expected> = Exclude<ReturnType<(typeof parsers)[K]>, undefined>

/** The allowed words of a kind, if there are few. */
export const allowedWordsByKind: Partial<Record<Expected, readonly string[]>> = {
  preset: presets,
  storageType: blueprintStorageTypes,
  content: contentTypes,
  state: haStates,
  drill: drillKinds,
  boolean: ['true', 'false'],
}

type CodeWithNear = 'ambiguous-number' | 'unknown-key' | 'unknown-name'

/** The faults whose texts need no value but the limits of a YAML file. */
export type PlainFaultCode = Exclude<FaultCode, 'wrong' | CodeWithNear>

/** What is wrong, with the values that its text shows. */
export type Issue =
  | { code: 'wrong'; expects: Expected; near?: undefined }
  /** `near` is the ambiguous number, a similar key, or the keys that exist. */
  | { code: CodeWithNear; near: string; expects?: undefined }
  | { code: PlainFaultCode; expects?: undefined; near?: undefined }

/** Paths and addresses can have any dash; in a name it is a hyphen that was autocorrected. */
const clean = (text: string): string => (text.includes('/') ? text : cleanName(text).trim())

function diagnoseValue(kind: Expected, value: unknown): Issue {
  if (value === undefined) return { code: 'missing' }
  const near = typeof value === 'object' ? undefined : findAmbiguousNumber(String(value))
  const isQuantity = ['size', 'disk', 'duration'].includes(kind)
  if (near && isQuantity) return { code: 'ambiguous-number', near }
  return { code: 'wrong', expects: kind }
}

/** A list of words, also as Proxmox writes it: `images,rootdir`. */
export const wordList = <K extends Expected>(kind: K): z.ZodType<Value<K>[]> =>
  z.preprocess(
    (value) => (typeof value === 'string' ? value.split(/[\s,;]+/).filter(Boolean) : value),
    z.array(scalar(kind)),
  )

/** The schema of a single value of a kind. */
export function scalar<K extends Expected>(kind: K) {
  return z.unknown().transform((value, context): Value<K> => {
    const parsed = value === undefined || typeof value === 'object' ? undefined : parsers[kind](clean(String(value)))
    if (parsed !== undefined) return parsed as Value<K>
    const issue = diagnoseValue(kind, value)
    context.addIssue({ code: 'custom', message: issue.code, params: { ...issue } })
    return z.NEVER
  })
}

const cluster = map({
  name: scalar('clusterName'),
  first: scalar('node'),
  join: wordList('node').default([]),
  link0: scalar('cidr').optional(),
  link1: scalar('cidr').optional(),
})

const cephKeys = ['disks', 'network', 'release'] as const

const storage = map({
  id: scalar('storage'),
  type: scalar('storageType'),
  ...forEachStorageArg(() => scalar('word').optional()),
  content: wordList('content').optional(),
  nodes: wordList('node').optional(),
  shared: scalar('boolean').optional(),
  /** Data on its LUN may be lost. */
  wipe: scalar('boolean').optional(),
  disks: wordList('word').optional(),
  network: scalar('cidr').optional(),
  release: scalar('word').optional(),
}).superRefine((value, context) => {
  function refuseKeys(keys: string[], near: string): void {
    for (const key of keys)
      context.addIssue({ code: 'custom', message: 'stray', path: [key], params: { code: 'unknown-key', near } })
  }

  if (value.type === 'ceph') {
    const allowed = ['nodes', ...cephKeys]
    const stray = Object.keys(value).filter((key) => !['id', 'type', ...allowed].includes(key))
    return refuseKeys(stray, allowed.join(', '))
  }

  // A wrong type is reported on its own.
  const { required, hidden } = dependentStorageArgs(typeof value.type === 'string' ? value.type : undefined)
  const missingKeys = required.filter((key) => value[key] === undefined)
  const stray = [...hidden, ...cephKeys].filter((key) => value[key] !== undefined)
  for (const key of missingKeys)
    context.addIssue({ code: 'custom', message: 'missing', path: [key], params: { code: 'missing' } })
  refuseKeys(stray, required.join(', ') || 'content, nodes')
})

/** A file that a node downloads to a storage. */
const download = map({
  to: scalar('storage'),
  url: scalar('url'),
  name: scalar('file'),
  checksum: scalar('checksum').optional(),
})

const guest = map({
  id: scalar('vmid'),
  name: scalar('guestName'),
  preset: scalar('preset').optional(),
  node: scalar('node'),
  cores: scalar('cores').prefault('1'),
  memory: scalar('size').prefault('2G'),
  disk: scalar('disk'),
  iso: scalar('iso').optional(),
})

const ha = map({
  prefer: z.record(z.string(), z.record(z.string(), scalar('priority'))).default({}),
  guests: z
    .array(
      map({
        guest: scalar('vmid'),
        prefer: scalar('word').optional(),
        maxRestart: scalar('tries').prefault('1'),
        maxRelocate: scalar('tries').prefault('1'),
        state: scalar('state').prefault('started'),
      }),
    )
    .default([]),
})

const drill = map({
  drill: scalar('drill'),
  node: scalar('node'),
  expect: z.record(z.string(), scalar('node')).default({}),
  within: scalar('duration').prefault('180s'),
})

export const blueprintSchema = map({
  cluster: cluster.optional(),
  storage: z.array(storage).default([]),
  downloads: z.array(download).default([]),
  guests: z.array(guest).default([]),
  ha: ha.prefault({}),
  validate: z.array(drill).default([]),
})

export type Blueprint = z.output<typeof blueprintSchema>

type CrossFault = Issue & { path: (string | number)[] }

/** Errors between several values: duplicate names, and references to names that do not exist. */
export function findCrossFaults({ storage, guests, ha }: Blueprint): CrossFault[] {
  const findDuplicates = (list: string[], key: string, names: readonly (string | number)[]): CrossFault[] =>
    names.flatMap((name, i) => (names.indexOf(name) < i ? [{ path: [...list, i, key], code: 'twice' as const }] : []))
  const rules = Object.keys(ha.prefer)
  const unknown = ha.guests.flatMap(({ prefer }, i): CrossFault[] =>
    prefer === undefined || rules.includes(prefer)
      ? []
      : [{ path: ['ha', 'guests', i, 'prefer'], code: 'unknown-name', near: rules.join(', ') }],
  )
  const ids = storage.map(({ id }) => id)
  const vmids = guests.map(({ id }) => id)
  const managed = ha.guests.map(({ guest }) => guest)
  return [
    ...findDuplicates(['storage'], 'id', ids),
    ...findDuplicates(['guests'], 'id', vmids),
    ...findDuplicates(['ha', 'guests'], 'guest', managed),
    ...unknown,
  ]
}

/** `3m` → 180. */
export function parseSeconds(duration: string): number {
  return Math.round(parseDurationMs(duration)! / 1000)
}

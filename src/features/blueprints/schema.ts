/**
 * The zod schema of a blueprint: a YAML file that describes a cluster with its storages, guests, HA settings and drills
 * (deliberate node failures that test HA). The lesson files of the course reuse parts of it.
 *
 * Users write these files by hand, so the schema is lenient. Each value is converted to a string and then passed to one
 * of the `parsers`. That makes `cores: 2` the same as `cores: "2"`, and `[images, iso]` the same as `images,iso`.
 *
 * Instead of zod's English message, a validation error (a "fault") carries a code and the expected kind of value, so
 * that it can be shown in the user's language.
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

/** A validation error in a blueprint, with its position in the file. */
export type BlueprintFault = Issue & {
  line: number
  column: number
  /** The path of the invalid key, such as `guests[0].disk`. */
  path: string
}

export type FaultCode = keyof (typeof blueprintEn)['faults']
/** A kind of value that a key can expect, such as `vmid` or `size`. */
export type Expected = keyof typeof parsers

/** Gives access to the blueprint files in the configured folder. */
export interface Blueprints {
  /** Returns the file names, or `undefined` if no folder is configured. */
  list(): Promise<string[] | undefined>
  /** Reads and validates a blueprint. Returns `undefined` if the file doesn't exist. */
  read(name: string): Promise<{ blueprint: Blueprint } | { faults: BlueprintFault[] } | undefined>
  /** Serializes a blueprint to the text of a file. Doesn't write anything to disk. */
  write(blueprint: Blueprint): string
}

/** Matches a single DNS label, such as `pve1`. */
const nodeName = /^[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?$/
/** Matches a DNS name of up to 63 characters, such as `web1` or `web1.example.com`. */
const guestName = /^(?=.{1,63}$)[a-z0-9](?:[a-z0-9-]*[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]*[a-z0-9])?)*$/i
const matching = (pattern: RegExp) => (text: string) => (pattern.test(text) ? text : undefined)
const integerBetween = (min: number, max: number) => (text: string) => {
  const number = /^\d{1,9}$/.test(text) ? Number(text) : Number.NaN
  return number >= min && number <= max ? number : undefined
}

/** One parser for each kind of value. A parser returns `undefined` if the text is invalid. */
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
  /** Parses a storage and a size, such as `Storage:32G`. */
  disk: (text: string) => {
    const [, storage, size] = /^([A-Za-z][\w.-]*):(\d.*)$/.exec(text) ?? []
    return size !== undefined && parseSize(size, 'G') !== undefined ? { storage: storage!, size } : undefined
  },
  /** Accepts the volume ID of an ISO, such as `NASAccess:iso/Win11.iso`. */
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
  /** Accepts an HTTP(S) URL that doesn't point to the node itself. */
  url: (text: string) => {
    try {
      return parseDownloadUrl(text) && text
    } catch {
      return undefined
    }
  },
  /** Accepts a file name with a known extension, such as `debian-12.iso`. */
  file: (text: string) => (/^[-\w.]+$/.test(text) && detectContentType(text) ? text : undefined),
  checksum: (text: string) => parseChecksum(text)?.sum,
} as const

/** The extra type `ceph` sets up Ceph on the nodes, whereas `rbd` only adds an existing pool. */
const blueprintStorageTypes = [...storageTypes, 'ceph'] as const
const haStates = ['started', 'stopped', 'disabled', 'ignored'] as const
const drillKinds = ['shutdown', 'power', 'network'] as const

type Value<K extends Expected> = Exclude<ReturnType<(typeof parsers)[K]>, undefined>

/** The valid values of the kinds that only have a few, for listing in error messages. */
export const allowedWordsByKind: Partial<Record<Expected, readonly string[]>> = {
  preset: presets,
  storageType: blueprintStorageTypes,
  content: contentTypes,
  state: haStates,
  drill: drillKinds,
  boolean: ['true', 'false'],
}

type CodeWithNear = 'ambiguous-number' | 'unknown-key' | 'unknown-name'

/** The fault codes whose messages have no placeholders, other than the fixed limits of a YAML file. */
export type PlainFaultCode = Exclude<FaultCode, 'wrong' | CodeWithNear>

/** A validation error, with the values that its message shows. */
export type Issue =
  | { code: 'wrong'; expects: Expected; near?: undefined }
  /** `near` is the ambiguous number, a suggestion for a misspelled key, or a list of the valid keys or names. */
  | { code: CodeWithNear; near: string; expects?: undefined }
  | { code: PlainFaultCode; expects?: undefined; near?: undefined }

/**
 * Undoes autocorrection in a name, such as a hyphen that was turned into an en dash. Values with a slash are left
 * alone, because paths and addresses may contain any kind of dash.
 */
const cleanValue = (text: string): string => (text.includes('/') ? text : cleanName(text).trim())

/** Works out why a value was rejected: it's missing, has an ambiguous number like `1,000`, or is just invalid. */
function diagnoseValue(kind: Expected, value: unknown): Issue {
  if (value === undefined) return { code: 'missing' }
  const near = typeof value === 'object' ? undefined : findAmbiguousNumber(String(value))
  const isQuantity = ['size', 'disk', 'duration'].includes(kind)
  if (near && isQuantity) return { code: 'ambiguous-number', near }
  return { code: 'wrong', expects: kind }
}

/** Returns the schema of a list of values. It also accepts a single string in Proxmox's style: `images,rootdir`. */
export const wordList = <K extends Expected>(kind: K): z.ZodType<Value<K>[]> =>
  z.preprocess(
    (value) => (typeof value === 'string' ? value.split(/[\s,;]+/).filter(Boolean) : value),
    z.array(scalar(kind)),
  )

/** Returns the schema of a single value that is parsed by `parsers[kind]`. */
export function scalar<K extends Expected>(kind: K) {
  return z.unknown().transform((value, context): Value<K> => {
    const parsed =
      value === undefined || typeof value === 'object' ? undefined : parsers[kind](cleanValue(String(value)))
    if (parsed !== undefined) return parsed as Value<K>
    const issue = diagnoseValue(kind, value)
    context.addIssue({ code: 'custom', message: issue.code, params: { ...issue } })
    return z.NEVER
  })
}

// The sections of a blueprint follow. `map` is a zod object schema that rejects unknown keys.
const cluster = map({
  name: scalar('clusterName'),
  first: scalar('node'),
  join: wordList('node').default([]),
  link0: scalar('cidr').optional(),
  link1: scalar('cidr').optional(),
})

/** The storage keys that are only valid with `type: ceph`. */
const cephKeys = ['disks', 'network', 'release'] as const

const storage = map({
  id: scalar('storage'),
  type: scalar('storageType'),
  ...forEachStorageArg(() => scalar('word').optional()),
  content: wordList('content').optional(),
  nodes: wordList('node').optional(),
  shared: scalar('boolean').optional(),
  /** Allows erasing the storage's LUN (iSCSI disk) even if it may contain data. */
  wipe: scalar('boolean').optional(),
  disks: wordList('word').optional(),
  network: scalar('cidr').optional(),
  release: scalar('word').optional(),
}).superRefine((value, context) => {
  function rejectKeys(keys: string[], validKeys: string): void {
    for (const key of keys)
      context.addIssue({
        code: 'custom',
        message: 'stray',
        path: [key],
        params: { code: 'unknown-key', near: validKeys },
      })
  }

  if (value.type === 'ceph') {
    const allowed = ['nodes', ...cephKeys]
    const strayKeys = Object.keys(value).filter((key) => !['id', 'type', ...allowed].includes(key))
    return rejectKeys(strayKeys, allowed.join(', '))
  }

  // `hidden` are the keys that this type doesn't support. An invalid type has none, and is reported separately.
  const { required, hidden } = dependentStorageArgs(typeof value.type === 'string' ? value.type : undefined)
  const missingKeys = required.filter((key) => value[key] === undefined)
  const strayKeys = [...hidden, ...cephKeys].filter((key) => value[key] !== undefined)
  for (const key of missingKeys)
    context.addIssue({ code: 'custom', message: 'missing', path: [key], params: { code: 'missing' } })
  rejectKeys(strayKeys, required.join(', ') || 'content, nodes')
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
  // Named node rankings, such as `web: { pve1: 2, pve2: 1 }`. A guest's `prefer` refers to one of these names.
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

/**
 * A failure test, such as `{ drill: shutdown, node: pve1, expect: { 100: pve2 }, within: 180s }`: after pve1 shuts
 * down, HA must restart VM 100 on pve2 within 180 seconds.
 */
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

/** Finds the errors that involve several values: duplicate IDs, and references to an undefined `prefer` entry. */
export function findCrossFaults({ storage, guests, ha }: Blueprint): CrossFault[] {
  const findDuplicates = (list: string[], key: string, names: readonly (string | number)[]): CrossFault[] =>
    // Report every occurrence but the first, at a path such as `['guests', 2, 'id']`.
    names.flatMap((name, i) => (names.indexOf(name) < i ? [{ path: [...list, i, key], code: 'twice' as const }] : []))
  const rules = Object.keys(ha.prefer)
  const unknownRuleFaults = ha.guests.flatMap(({ prefer }, i): CrossFault[] =>
    prefer === undefined || rules.includes(prefer)
      ? []
      : [{ path: ['ha', 'guests', i, 'prefer'], code: 'unknown-name', near: rules.join(', ') }],
  )
  const ids = storage.map(({ id }) => id)
  const vmids = guests.map(({ id }) => id)
  const managedVmids = ha.guests.map(({ guest }) => guest)
  return [
    ...findDuplicates(['storage'], 'id', ids),
    ...findDuplicates(['guests'], 'id', vmids),
    ...findDuplicates(['ha', 'guests'], 'guest', managedVmids),
    ...unknownRuleFaults,
  ]
}

/** Converts a duration that the schema has validated to seconds, for example `3m` to 180. */
export function parseSeconds(duration: string): number {
  return Math.round(parseDurationMs(duration)! / 1000)
}

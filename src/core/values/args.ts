/**
 * The kinds of argument that commands declare, such as `arg.guest()` or `arg.size({ bare: 'G' })`.
 *
 * Each is a zod schema that turns typed text into a value: `4G` into bytes, `7d` into seconds. It only checks the form;
 * whether a guest exists is for the command's plan to find out. Each schema is also registered with its kind and
 * limits, from which `describeArg` serves forms, completion, help and error messages.
 */
import { z } from 'zod'
import { parseBoolean } from './boolean.ts'
import { parseChoice } from './choice.ts'
import { parseDay } from './day.ts'
import { diskImageEndings } from './disk-images.ts'
import { parseDurationMs } from './duration.ts'
import { parseLaterTime } from './later-time.ts'
import { parseSize } from './size.ts'

/**
 * The kinds of argument. A kind knows how its text becomes a value, how to say what it wants (`strings.kinds`),
 * which form field asks for it, and what completes it (`complete.ts`).
 */
export type ArgKind =
  | 'text'
  | 'name'
  | 'guest'
  | 'node'
  | 'storage'
  | 'iso'
  | 'pool'
  | 'vmid'
  | 'size'
  | 'disk'
  | 'integer'
  | 'boolean'
  | 'choice'
  | 'job'
  | 'incident'
  | 'command'
  | 'template'
  | 'word'
  | 'tag'
  | 'tags'
  | 'snapshot'
  | 'lifetime'
  | 'newSize'
  | 'address'
  | 'ip'
  | 'time'
  | 'day'

interface ArgMeta {
  kind: ArgKind
  options?: readonly string[]
  min?: number
  max?: number
  /** The greatest length in characters. The default is `maxWordLength`. */
  longest?: number
  /** How its values look. A typed word that looks otherwise is left to the next argument when this one may be left out. */
  looks?: RegExp
  /** Only storages that take one of these content types are offered. */
  content?: readonly string[]
  /** Only these guests are offered. */
  only?: 'vm-templates' | 'no-templates'
  /** What a value names: an HA group, a host that has yet to join, or a disk image if it is none of the `options`. */
  names?: 'group' | 'host' | 'image'
  /** What a text lists. A form offers the items to be ticked. */
  lists?: 'rankedNodes' | 'guests' | 'guestsWithoutHa'
}

const maxTextLength = 2000
const maxWordLength = 255
/** DNS allows no longer label. */
export const maxNameLength = 63

const registry = z.registry<ArgMeta>()

function withMeta<S extends z.ZodType>(schema: S, meta: ArgMeta): S {
  registry.add(schema as never, meta as never)
  return schema
}

const KiB = 1024
export const MiB = KiB ** 2
export const GiB = KiB ** 3

export { parseSize }

/** `4 GiB`, `1.5 TiB`: as Proxmox's own interface writes it. */
export function formatSize(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']
  let value = bytes
  let unitIndex = 0
  while (Math.abs(value) >= KiB && unitIndex < units.length - 1) {
    value /= KiB
    unitIndex += 1
  }
  return `${Number(value.toFixed(value < 10 ? 2 : 1))} ${units[unitIndex]}`
}

const text = (longest = maxTextLength) => z.string().trim().min(1).max(longest)
const token = () => z.string().trim().min(1).max(maxWordLength)

/** People read a text for the kind of the argument, so zod's own message is never shown. */
const refuse = (context: z.core.$RefinementCtx<unknown>) => {
  context.issues.push({ code: 'custom', input: context.value, message: 'kind' })
  return z.NEVER
}

const size = (options: { bare: 'M' | 'G' }) =>
  withMeta(
    token().transform((value, context) => parseSize(value, options.bare) ?? refuse(context)),
    { kind: 'size' },
  )

export interface DiskArgument {
  /** Without one, the command suggests a storage. */
  storage?: string
  bytes: number
}

/** `32G`, or with the storage before it: `Storage:32G`. A bare number counts GiB, as in Proxmox. */
const disk = () =>
  withMeta(
    token().transform((value, context): DiskArgument => {
      const colon = value.lastIndexOf(':')
      const bytes = parseSize(value.slice(colon + 1), 'G')
      if (bytes === undefined || colon === 0) return refuse(context)
      return colon > 0 ? { storage: value.slice(0, colon), bytes } : { bytes }
    }),
    { kind: 'disk' },
  )

const integer = (options: { min: number; max: number }) =>
  withMeta(
    token().transform((value, context) => {
      const number = /^[+-]?\d{1,15}$/.test(value) ? Number(value) : Number.NaN
      return number >= options.min && number <= options.max ? number : refuse(context)
    }),
    { kind: 'integer', min: options.min, max: options.max },
  )

const boolean = () =>
  withMeta(
    token().transform((value, context) => parseBoolean(value) ?? refuse(context)),
    { kind: 'boolean', options: ['true', 'false'] },
  )

/** @param normalize turns other spellings into those of the options */
const choice = <const O extends readonly [string, ...string[]]>(options: O, normalize = (typed: string) => typed) =>
  withMeta(
    token().transform((value, context): O[number] => parseChoice(options, normalize(value)) ?? refuse(context)),
    { kind: 'choice', options },
  )

/** Proxmox's VMIDs: 100 to 999999999. */
const vmid = () => {
  const schema = integer({ min: 100, max: 999_999_999 })
  return withMeta(
    schema.transform((value) => value),
    { kind: 'vmid', min: 100, max: 999_999_999 },
  )
}

const dnsNamePattern = /^[a-z0-9](?:[a-z0-9-]*[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]*[a-z0-9])?)*$/i
const isDnsName = (value: string): boolean => value.length <= maxNameLength && dnsNamePattern.test(value)

/**
 * Proxmox wants the name of a guest to be a DNS name. `max` is a lower limit of its length, which help and errors then state. The
 * command's plan checks it, so that it can offer a shorter name.
 */
const name = (limit: Pick<ArgMeta, 'max'> = {}) =>
  withMeta(
    token().transform((value, context) => (isDnsName(value) ? value : refuse(context))),
    { kind: 'name', longest: maxNameLength, ...limit },
  )

const anyToken = (kind: ArgKind) => () =>
  withMeta(
    token().transform((value) => value),
    { kind },
  )

const matching = (kind: ArgKind, isValid: (value: string) => boolean) => () =>
  withMeta(
    token().transform((value, context) => (isValid(value) ? value : refuse(context))),
    { kind },
  )

const isTag = (value: string) => /^\w[\w+.-]*$/.test(value)

/** A number of seconds, or a duration such as `2min`. */
const seconds = ({ min, max }: { min: number; max: number }): z.ZodType<number, string> =>
  withMeta(
    token().transform((value, context) => {
      const count = (parseDurationMs(value.replace(/^\+?(\d+)$/, '$1s')) ?? Number.NaN) / 1000
      return Number.isInteger(count) && count >= min && count <= max ? count : refuse(context)
    }),
    { kind: 'integer', min, max },
  )

const maxLifetimeSeconds = 999 * 7 * 86_400

/** Seconds of `30min`, `12h`, `7d`, `2w`. */
const lifetime = () =>
  withMeta(
    token().transform((value, context) => {
      // For the life of a guest, `3M` can be months as well as minutes.
      if (/^\d+\s*M$/.test(value)) return refuse(context)
      const lifetimeSeconds = Math.round((parseDurationMs(value) ?? 0) / 1000)
      return lifetimeSeconds >= 60 && lifetimeSeconds <= maxLifetimeSeconds ? lifetimeSeconds : refuse(context)
    }),
    { kind: 'lifetime' },
  )

/** `64G`, or `+10G` for so much more. */
const newSize = () =>
  withMeta(
    token().transform((value, context) => {
      const bytes = parseSize(value.replace(/^\+/, ''), 'G')
      return bytes === undefined ? refuse(context) : { bytes, isRelative: value.startsWith('+') }
    }),
    { kind: 'newSize' },
  )

/** One of the options, or an image file. Files that cannot become a disk pass too, so that the plan can say why not. */
const image = (options: readonly [string, ...string[]]) =>
  withMeta(
    token().transform((value, context): string => {
      const isImageFile = /^\S+\.(?:qcow2|raw|vmdk|img|iso|ova)$/i.test(value)
      return isImageFile ? value : (parseChoice(options, value) ?? refuse(context))
    }),
    { kind: 'choice', options, names: 'image' },
  )

/** The argument kinds, as zod schemas over typed text. `.optional()` and `.default()` work as in zod. */
export const arg = {
  /**
   * Any text; what is left of the line when it is the last positional. `longest`: characters, where Proxmox takes fewer
   * than 2000.
   */
  text: ({ longest = maxTextLength, ...meta }: Pick<ArgMeta, 'longest' | 'names' | 'lists'> = {}) =>
    withMeta(
      text(longest).transform((value) => value),
      { kind: 'text', longest, ...meta },
    ),
  name,
  /** A guest by VMID, name or `vm:100`; the plan finds it (`findGuest`). */
  guest: anyToken('guest'),
  node: anyToken('node'),
  /** A storage. With content types, such as `backup`, only storages that take one of them are offered. */
  storage: (...content: string[]) =>
    withMeta(
      token().transform((value) => value),
      { kind: 'storage', content },
    ),
  /** A VM template by VMID or name. */
  vmTemplate: () =>
    withMeta(
      token().transform((value) => value),
      { kind: 'guest', only: 'vm-templates' },
    ),
  /** An ISO image by file name or volume id. */
  iso: anyToken('iso'),
  /** A cloud image by its name, or a disk image on a storage by file name or volume id. */
  image,
  /** A resource pool by its name. */
  pool: anyToken('pool'),
  /** A container template, by the beginning of its file name. */
  template: anyToken('template'),
  job: anyToken('job'),
  /** `i-4f2a9c`, or its beginning. */
  incident: () =>
    withMeta(
      token().transform((value) => value),
      { kind: 'incident', looks: /^i-[a-z0-9]+$/i },
    ),
  command: () =>
    withMeta(
      text().transform((value) => value),
      { kind: 'command', longest: maxTextLength },
    ),
  /** Without the separators of Proxmox's option lists, so that it cannot add an option. */
  word: matching('word', (value) => /^\w[\w.+-]*$/.test(value)),
  /** The key of a disk or device, such as `scsi0`. */
  device: () =>
    withMeta(
      token().transform((value) => value.toLowerCase()),
      { kind: 'word', looks: /^(?:[a-z]+\d+|rootfs)$/i },
    ),
  tag: matching('tag', isTag),
  tags: matching('tags', (value) => value.split(/[,; ]+/).every(isTag)),
  snapshot: matching('snapshot', (value) => /^(?!(?:current|pending)$)[a-z][\w-]{1,39}$/i.test(value)),
  /** `dhcp`, or an IPv4 address with its prefix length. */
  address: () =>
    withMeta(
      token()
        .toLowerCase()
        .transform((value, context) => (value === 'dhcp' || z.regexes.cidrv4.test(value) ? value : refuse(context))),
      { kind: 'address' },
    ),
  ip: matching('ip', (value) => z.regexes.ipv4.test(value)),
  /** A time to come, such as `sat 22:00`. It stays text, since its moment depends on who asks and when. */
  time: matching('time', (value) => parseLaterTime(value) !== undefined),
  /** A past day, such as `yesterday`. It stays text, since its date depends on who asks and when. */
  day: matching('day', (value) => parseDay(value) !== undefined),
  lifetime,
  seconds,
  newSize,
  vmid,
  /** Bytes. */
  size,
  disk,
  integer,
  boolean,
  choice,
}

export interface ArgFacts extends ArgMeta {
  longest: number
  required: boolean
  /** The default as one would type it. */
  default?: string
}

/** Lists what a choice accepts, for its help and its refusal. */
export function listAcceptedOptions({ options = [], names }: ArgFacts): readonly string[] {
  return names === 'image' ? [...options, ...diskImageEndings.map((ending) => `*${ending}`)] : options
}

/** The argument with a name that somebody has sent, which may be `constructor`. */
export const findArg = ({ shape }: z.ZodObject, name: string): z.ZodType | undefined =>
  Object.hasOwn(shape, name) ? shape[name] : undefined

/** What is known of one argument: its kind, whether it must be given, its default. */
export function describeArg(schema: z.ZodType): ArgFacts {
  let inner = schema
  let required = true
  let defaultValue: unknown

  // `.optional()` and `.default()` wrap the schema, so they are unwrapped until the registered one is found.
  for (;;) {
    const meta = registry.get(inner as never) as ArgMeta | undefined
    if (meta) {
      const facts: ArgFacts = { longest: maxWordLength, ...meta, required }
      if (defaultValue !== undefined) facts.default = String(defaultValue)
      return facts
    }

    const def = inner.def as { type: string; innerType?: z.ZodType; defaultValue?: unknown }
    if (!def.innerType) throw new Error(`an argument must be made with arg.*, not bare zod (${def.type})`)
    if (def.type === 'optional') required = false
    // A prefault is parsed like typed text, so that a default reads as one would type it.
    if (def.type === 'default' || def.type === 'prefault') {
      required = false
      defaultValue = def.defaultValue
    }
    inner = def.innerType
  }
}

/**
 * Defines the argument types that commands declare, such as `arg.guest()` or `arg.size({ bare: 'G' })`.
 *
 * Each type is a zod schema that converts the user's text to a value, such as `4G` to bytes or `7d` to seconds. The
 * schemas only validate the format; checking that a guest exists is up to the command's plan. Each schema is also
 * registered with metadata (its kind and limits), which `describeArg` returns for use in forms, autocompletion, help
 * and error messages.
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
 * The kind of an argument. It determines how the text is parsed, how the expected format is described
 * (`strings.kinds`), which form field is shown and how the argument is autocompleted (`src/syntax/complete.ts`).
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
  /** The maximum length in characters. Defaults to `maxWordLength`. */
  longest?: number
  /**
   * A pattern for valid values. If the argument is optional, a positional word that doesn't match is passed on to the
   * next argument.
   */
  looks?: RegExp
  /** Limits the suggestions to storages that support one of these content types. */
  content?: readonly string[]
  /** Limits which guests are suggested. */
  only?: 'vm-templates' | 'no-templates'
  /**
   * What the value refers to: an HA group, a host that hasn't joined the cluster yet, a disk image (unless the value
   * is one of the `options`), or a file that may exist only on the bot's machine.
   */
  names?: 'group' | 'host' | 'image' | 'localFile'
  /** Set for the pool that a guest moves to. Its suggestions include empty pools and `none`. */
  isTarget?: true
  /** What the text is a list of. A form shows these items as a multiple-choice field. */
  lists?: 'rankedNodes' | 'guests' | 'guestsWithoutHa'
}

const maxTextLength = 2000
const maxWordLength = 255
/** The maximum length of a DNS label. */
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

/** Formats a number of bytes the way the Proxmox web interface does, such as `4 GiB` or `1.5 TiB`. */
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

/**
 * Marks the value as invalid. The message here is a placeholder, because users are shown a description of the
 * argument's kind instead.
 */
const rejectValue = (context: z.core.$RefinementCtx<unknown>) => {
  context.issues.push({ code: 'custom', input: context.value, message: 'kind' })
  return z.NEVER
}

const size = (options: { bare: 'M' | 'G' }) =>
  withMeta(
    token().transform((value, context) => parseSize(value, options.bare) ?? rejectValue(context)),
    { kind: 'size' },
  )

export interface DiskArgument {
  /** If omitted, the command suggests a storage. */
  storage?: string
  bytes: number
}

/** A disk size such as `32G`, optionally with a storage: `nas:32G`. As in Proxmox, a plain number means GiB. */
const disk = () =>
  withMeta(
    token().transform((value, context): DiskArgument => {
      const colon = value.lastIndexOf(':')
      const bytes = parseSize(value.slice(colon + 1), 'G')
      if (bytes === undefined || colon === 0) return rejectValue(context)
      return colon > 0 ? { storage: value.slice(0, colon), bytes } : { bytes }
    }),
    { kind: 'disk' },
  )

const integer = (options: { min: number; max: number }) =>
  withMeta(
    token().transform((value, context) => {
      const number = /^[+-]?\d{1,15}$/.test(value) ? Number(value) : Number.NaN
      return number >= options.min && number <= options.max ? number : rejectValue(context)
    }),
    { kind: 'integer', min: options.min, max: options.max },
  )

const boolean = () =>
  withMeta(
    token().transform((value, context) => parseBoolean(value) ?? rejectValue(context)),
    { kind: 'boolean', options: ['true', 'false'] },
  )

/**
 * One of a fixed set of options.
 * @param normalize Converts alternative spellings to those in `options`.
 */
const choice = <const O extends readonly [string, ...string[]]>(options: O, normalize = (typed: string) => typed) =>
  withMeta(
    token().transform((value, context): O[number] => parseChoice(options, normalize(value)) ?? rejectValue(context)),
    { kind: 'choice', options },
  )

/** A VMID in the range that Proxmox allows. */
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
 * A name that is valid in DNS, which Proxmox requires of guest names.
 *
 * `max` sets a stricter length limit, which is shown in help and error messages. It is enforced by the command's plan
 * instead of here, so that the plan can suggest a shorter name.
 */
const name = (limit: Pick<ArgMeta, 'max'> = {}) =>
  withMeta(
    token().transform((value, context) => (isDnsName(value) ? value : rejectValue(context))),
    { kind: 'name', longest: maxNameLength, ...limit },
  )

/** Creates an argument type that accepts any value of up to `maxWordLength` characters. */
const anyToken = (kind: ArgKind) => () =>
  withMeta(
    token().transform((value) => value),
    { kind },
  )

/** Creates an argument type that accepts the values for which `isValid` returns true. */
const validatedToken = (kind: ArgKind, isValid: (value: string) => boolean) => () =>
  withMeta(
    token().transform((value, context) => (isValid(value) ? value : rejectValue(context))),
    { kind },
  )

const isTag = (value: string) => /^\w[\w+.-]*$/.test(value)

/** A duration in seconds, typed as a plain number or with a unit, such as `2min`. */
const seconds = ({ min, max }: { min: number; max: number }): z.ZodType<number, string> =>
  withMeta(
    token().transform((value, context) => {
      const count = (parseDurationMs(value.replace(/^\+?(\d+)$/, '$1s')) ?? Number.NaN) / 1000
      return Number.isInteger(count) && count >= min && count <= max ? count : rejectValue(context)
    }),
    { kind: 'integer', min, max },
  )

const maxLifetimeSeconds = 999 * 7 * 86_400

/** A guest's lifetime in seconds, typed as `30min`, `12h`, `7d` or `2w`. It must be at least one minute. */
const lifetime = () =>
  withMeta(
    token().transform((value, context) => {
      // Reject `3M`, which for a lifetime could mean either months or minutes.
      if (/^\d+\s*M$/.test(value)) return rejectValue(context)
      const lifetimeSeconds = Math.round((parseDurationMs(value) ?? 0) / 1000)
      return lifetimeSeconds >= 60 && lifetimeSeconds <= maxLifetimeSeconds ? lifetimeSeconds : rejectValue(context)
    }),
    { kind: 'lifetime' },
  )

/** An absolute size such as `64G`, or an increase such as `+10G`. */
const newSize = () =>
  withMeta(
    token().transform((value, context) => {
      const bytes = parseSize(value.replace(/^\+/, ''), 'G')
      return bytes === undefined ? rejectValue(context) : { bytes, isRelative: value.startsWith('+') }
    }),
    { kind: 'newSize' },
  )

/**
 * One of the options, or the name of an image file. File types that can't be used as a disk are accepted too, so that
 * the plan can explain the problem.
 */
const image = (options: readonly [string, ...string[]]) =>
  withMeta(
    token().transform((value, context): string => {
      const isImageFile = /^\S+\.(?:qcow2|raw|vmdk|img|iso|ova)$/i.test(value)
      return isImageFile ? value : (parseChoice(options, value) ?? rejectValue(context))
    }),
    { kind: 'choice', options, names: 'image' },
  )

/** Factories for all argument types. Each returns a zod schema, so `.optional()` and `.default()` work as usual. */
export const arg = {
  /**
   * Free text. As the last positional argument, it takes the rest of the command line. Set `longest` if Proxmox accepts
   * fewer than the default 2000 characters.
   */
  text: ({ longest = maxTextLength, ...meta }: Pick<ArgMeta, 'longest' | 'names' | 'lists'> = {}) =>
    withMeta(
      text(longest).transform((value) => value),
      { kind: 'text', longest, ...meta },
    ),
  name,
  /** A guest, specified by VMID, by name or as `vm:100`. The plan looks it up with `findGuest`. */
  guest: anyToken('guest'),
  node: anyToken('node'),
  /** A storage. Pass content types such as `backup` to suggest only storages that support one of them. */
  storage: (...content: string[]) =>
    withMeta(
      token().transform((value) => value),
      { kind: 'storage', content },
    ),
  /** A VM template, specified by VMID or name. */
  vmTemplate: () =>
    withMeta(
      token().transform((value) => value),
      { kind: 'guest', only: 'vm-templates' },
    ),
  /** An ISO image, specified by file name or volume ID. */
  iso: anyToken('iso'),
  /** The name of a cloud image, or the file name or volume ID of a disk image on a storage. */
  image,
  /** The name of a resource pool. */
  pool: anyToken('pool'),
  /** The name of a resource pool to move a guest to, or `none`. */
  targetPool: () =>
    withMeta(
      token().transform((value) => value),
      { kind: 'pool', isTarget: true },
    ),
  /** A container template, specified by a prefix of its file name. */
  template: anyToken('template'),
  job: anyToken('job'),
  /** An incident ID such as `i-4f2a9c`, or a prefix of one. */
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
  /** A single word. The separators of Proxmox's option lists aren't allowed, so the value can't inject an option. */
  word: validatedToken('word', (value) => /^\w[\w.+-]*$/.test(value)),
  /** The key of a disk or device, such as `scsi0`. */
  device: () =>
    withMeta(
      token().transform((value) => value.toLowerCase()),
      { kind: 'word', looks: /^(?:[a-z]+\d+|rootfs)$/i },
    ),
  tag: validatedToken('tag', isTag),
  tags: validatedToken('tags', (value) => value.split(/[,; ]+/).every(isTag)),
  /** A snapshot name of 2 to 40 characters that starts with a letter. `current` and `pending` aren't allowed. */
  snapshot: validatedToken('snapshot', (value) => /^(?!(?:current|pending)$)[a-z][\w-]{1,39}$/i.test(value)),
  /** `dhcp`, or an IPv4 address with its prefix length. */
  address: () =>
    withMeta(
      token()
        .toLowerCase()
        .transform((value, context) =>
          value === 'dhcp' || z.regexes.cidrv4.test(value) ? value : rejectValue(context),
        ),
      { kind: 'address' },
    ),
  ip: validatedToken('ip', (value) => z.regexes.ipv4.test(value)),
  /** A future time, such as `sat 22:00`. It is kept as text, because its meaning depends on who asks and when. */
  time: validatedToken('time', (value) => parseLaterTime(value) !== undefined),
  /** A past day, such as `yesterday`. It is kept as text, because its meaning depends on who asks and when. */
  day: validatedToken('day', (value) => parseDay(value) !== undefined),
  lifetime,
  seconds,
  newSize,
  vmid,
  /** A size in bytes. The `bare` option is the unit of a plain number. */
  size,
  disk,
  integer,
  boolean,
  choice,
}

export interface ArgFacts extends ArgMeta {
  longest: number
  required: boolean
  /** The default value, as a user would type it. */
  default?: string
}

/** Returns the values that a `choice` argument accepts, for help and error messages. */
export function listAcceptedOptions({ options = [], names }: ArgFacts): readonly string[] {
  return names === 'image' ? [...options, ...diskImageEndings.map((ending) => `*${ending}`)] : options
}

/** Looks up an argument's schema by name. The name is untrusted input, so ignore inherited keys like `constructor`. */
export const findArg = ({ shape }: z.ZodObject, name: string): z.ZodType | undefined =>
  Object.hasOwn(shape, name) ? shape[name] : undefined

/** Returns an argument's metadata, including whether it is required and its default value. */
export function describeArg(schema: z.ZodType): ArgFacts {
  let inner = schema
  let required = true
  let defaultValue: unknown

  // `.optional()` and `.default()` wrap the schema, so unwrap it until we reach the registered one.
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
    // Unlike a default, a zod prefault is parsed like user input, so it can be written the way a user would type it.
    if (def.type === 'default' || def.type === 'prefault') {
      required = false
      defaultValue = def.defaultValue
    }
    inner = def.innerType
  }
}

const changingArguments = new WeakSet<z.ZodType>()

/**
 * Marks the optional argument without which its command only shows the current state, and so doesn't wait for other
 * work. For example, `ha policy` only shows the policy unless `to` is given.
 */
export function onlyReadsWithout<S extends z.ZodOptional>(schema: S): S {
  changingArguments.add(schema)
  return schema
}

/** Returns the name of the argument that is marked with `onlyReadsWithout`, if there is one. */
export const findChangingArgument = ({ shape }: z.ZodObject): string | undefined =>
  Object.keys(shape).find((name) => changingArguments.has(shape[name]))

/** Returns whether an argument names a file on the bot's machine. A worker can't plan such a command again. */
export const takesLocalFile = ({ shape }: z.ZodObject): boolean =>
  Object.values<z.ZodType>(shape).some((schema) => describeArg(schema).names === 'localFile')

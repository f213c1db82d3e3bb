/**
 * Helpers for parsing and printing the values in a guest's configuration, following Proxmox's own syntax.
 *
 * Most values are comma-separated lists of `name=value` options, in which one option may omit its name. For example,
 * the `1` in `agent: 1,fstrim_cloned_disks=1` means `enabled=1`. The implied name depends on the configuration key, so
 * callers pass it as `mainKey`.
 */

/** Parses a value such as `virtio=BC:24:11:00:00:01,bridge=vmbr0`. An unnamed option is stored under `mainKey`. */
export const parseOptions = (value = '', mainKey = ''): Record<string, string> =>
  Object.fromEntries(
    value
      .split(',')
      .filter((option) => option.trim() !== '')
      // Split at the first `=` only, since the value may contain more.
      .map((option) => (option.includes('=') ? option.split(/=(.*)/s, 2) : [mainKey, option])),
  )

/** Formats options as a configuration value, the inverse of `parseOptions`. Skips options that are `undefined`. */
export const printOptions = (options: Record<string, string | number | undefined>, mainKey = ''): string =>
  Object.entries(options)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => (key === mainKey ? value : `${key}=${value}`))
    .join(',')

/** Returns whether a boolean option is explicitly on. Use this for options that are off by default. */
export const isOn = (value = ''): boolean => /^(?:1|on|yes|true)$/i.test(value)

/** Returns whether a boolean option is explicitly off. Use this for options that are on by default. */
export const isOff = (value = ''): boolean => /^(?:0|off|no|false)$/i.test(value)

/**
 * Converts a `size` option such as `8G` to bytes, or returns `undefined` if it is missing or invalid. Unlike a size
 * that a user types, it can have any number of digits, and a number without a unit means bytes.
 */
export function parseDiskSize(value = ''): number | undefined {
  const match = /^(\d+(?:\.\d+)?)(?:([KMGT])(?:iB)?)?$/.exec(value)
  if (!match) return undefined
  const exponent = ['', 'K', 'M', 'G', 'T'].indexOf(match[2] ?? '')
  return Math.floor(Number(match[1]) * 1024 ** exponent)
}

/** Splits a list, such as the tags or the boot order, on whitespace, commas and semicolons. */
export const parseList = (value = ''): string[] => value.split(/[\s,;]+/).filter((item) => item !== '')

/** Returns `local` for `local:iso/debian.iso`. Returns `undefined` for a host path, even if it contains a colon. */
export const storageOfVolume = (volid: string): string | undefined => /^([\w.-]+):/.exec(volid)?.[1]

/** Returns the entries whose keys match the pattern, in natural order (`scsi2` before `scsi10`). */
export const entriesMatching = (config: Readonly<Record<string, string>>, keyPattern: RegExp): [string, string][] =>
  Object.entries(config)
    .filter(([key]) => keyPattern.test(key))
    .sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))

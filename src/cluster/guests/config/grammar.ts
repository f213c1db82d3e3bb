/**
 * The grammar of the values in a guest's configuration, as Proxmox reads them.
 *
 * Most values are lists of options, of which one may leave out its name: `agent: 1,fstrim_cloned_disks=1` means
 * `enabled=1`. The name of that option differs for each key, so callers pass it as `mainKey`.
 */

/** The options in a value such as `virtio=BC:24:11:00:00:01,bridge=vmbr0`. One without a name is listed under `mainKey`. */
export const parseOptions = (value = '', mainKey = ''): Record<string, string> =>
  Object.fromEntries(
    value
      .split(',')
      .filter((option) => option.trim() !== '')
      .map((option) => (option.includes('=') ? option.split(/=(.*)/s, 2) : [mainKey, option])),
  )

/** The opposite of `parseOptions`. Options that are undefined are left out. */
export const printOptions = (options: Record<string, string | number | undefined>, mainKey = ''): string =>
  Object.entries(options)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => (key === mainKey ? value : `${key}=${value}`))
    .join(',')

/** Whether a switch is set to on. Use it for a switch that is off by default. */
export const isOn = (value = ''): boolean => /^(?:1|on|yes|true)$/i.test(value)

/** Whether a switch is set to off. Use it for a switch that is on by default. */
export const isOff = (value = ''): boolean => /^(?:0|off|no|false)$/i.test(value)

/** The bytes in `size=`. Unlike a size that a person types, it has any number of digits and means bytes without a unit. */
export function parseDiskSize(value = ''): number | undefined {
  const match = /^(\d+(?:\.\d+)?)(?:([KMGT])(?:iB)?)?$/.exec(value)
  if (!match) return undefined
  const exponent = ['', 'K', 'M', 'G', 'T'].indexOf(match[2] ?? '')
  return Math.floor(Number(match[1]) * 1024 ** exponent)
}

/** The items of a list, such as tags or the boot order. */
export const parseList = (value = ''): string[] => value.split(/[\s,;]+/).filter((item) => item !== '')

/** `local` for `local:iso/debian.iso`. A path of the node is on no storage, even if it has a colon. */
export const storageOfVolume = (volid: string): string | undefined => /^([\w.-]+):/.exec(volid)?.[1]

/** The keys that match with their values, `scsi2` before `scsi10`. */
export const entriesMatching = (config: Readonly<Record<string, string>>, keys: RegExp): [string, string][] =>
  Object.entries(config)
    .filter(([key]) => keys.test(key))
    .sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))

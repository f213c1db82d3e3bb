/**
 * Parses and prints two of Proxmox's text formats: lists such as `iso,backup`, and "property strings" such as
 * `local:vm-100-disk-0,size=8G`. Nothing is validated here. See `schema/property-string.ts` for parsing against the
 * schema.
 */

/** Splits a list at commas, semicolons, whitespace and NUL characters. `undefined` results in an empty list. */
export const splitList = (text: unknown) =>
  String(text ?? '')
    .split(/[,;\s\0]+/)
    .filter((part) => part !== '')

/**
 * Parses a string such as `virtio=BC:24:11:00:00:01,bridge=vmbr0`. A value without a key is stored under `defaultKey`.
 */
export const parseProperties = (text: string, defaultKey = ''): Record<string, string> =>
  Object.fromEntries(
    text
      .split(',')
      .filter((part) => part !== '')
      .map((part) => {
        const equalsIndex = part.indexOf('=')
        return equalsIndex === -1 ? [defaultKey, part] : [part.slice(0, equalsIndex), part.slice(equalsIndex + 1)]
      }),
  )

/** Formats a property string as Proxmox does: first the value without a key, then the others sorted by key. */
export const printProperties = (first: string, properties: Record<string, string>) =>
  [
    first,
    ...Object.keys(properties)
      .sort()
      .map((key) => `${key}=${properties[key]}`),
  ].join(',')

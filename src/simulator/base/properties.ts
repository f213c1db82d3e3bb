/**
 * Parses and prints two text formats of Proxmox: lists such as `iso,backup`, and "property strings" such as
 * `local:vm-100-disk-0,size=8G`. Nothing is validated here; schema/property-string.ts parses with the schema's keys.
 */

/** Separated by commas, semicolons or white space. Undefined is empty. */
export const splitList = (text: unknown) =>
  String(text ?? '')
    .split(/[,;\s\0]+/)
    .filter((part) => part !== '')

/** `virtio=BC:24:11:00:00:01,bridge=vmbr0`. `defaultKey` is the key of a value without one. */
export const parseProperties = (text: string, defaultKey = ''): Record<string, string> =>
  Object.fromEntries(
    text
      .split(',')
      .filter((part) => part !== '')
      .map((part) => {
        const at = part.indexOf('=')
        return at === -1 ? [defaultKey, part] : [part.slice(0, at), part.slice(at + 1)]
      }),
  )

/** As Proxmox writes them: first the value without key, then the others by name. */
export const printProperties = (first: string, properties: Record<string, string>) =>
  [
    first,
    ...Object.keys(properties)
      .sort()
      .map((key) => `${key}=${properties[key]}`),
  ].join(',')

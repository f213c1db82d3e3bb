/**
 * Encodes parameters as `application/x-www-form-urlencoded`, which every Proxmox version accepts. Booleans become 0 and
 * 1, arrays repeat their key, and `undefined` values are omitted.
 * @throws TypeError for unsupported values, such as objects, `null` and `NaN`
 */
export function encodeParams(params: Readonly<Record<string, unknown>> | undefined): string {
  const form = new URLSearchParams()
  for (const [name, value] of Object.entries(params ?? {})) {
    if (value === undefined) continue
    for (const item of Array.isArray(value) ? value : [value]) form.append(name, encodeValue(name, item))
  }
  return form.toString()
}

function encodeValue(name: string, value: unknown): string {
  if (typeof value === 'string') return value
  if (typeof value === 'boolean') return value ? '1' : '0'
  if (typeof value === 'number' && Number.isFinite(value)) return String(value)

  const kind = value === null || typeof value === 'number' ? String(value) : typeof value
  throw new TypeError(`parameter ${name}: cannot send ${kind}`)
}

/** Request parameters under their Proxmox names. `undefined` is omitted, and booleans are sent as 0 and 1. */
export type Params = Record<string, string | number | boolean | undefined>

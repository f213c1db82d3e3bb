/**
 * Reduces Proxmox's answers to their shapes, and compares those of two runs. A shape has no values: the call as the API's
 * schema writes it, and features such as `status 200` or `uptime: number`.
 *
 * The report shows them, and some objects have the names of nodes or guests as keys. So only the first level of an answer is
 * read, and below it only the objects that are listed here.
 */
import { loadSchema } from '../../src/simulator/schema/load.ts'
import { findEndpoint } from '../../src/simulator/schema/verify.ts'

const withFixedKeys = ['manager_status', 'quorum', 'nodelist', 'totem', 'ha', 'memory', 'cpuinfo', 'rootfs']
const withNamesAsKeys = ['service_status', 'lrm_status', 'node_status']

/** The features of each kind of call. */
export type CallShapes = Map<string, Set<string>>

export interface ApiAnswer {
  method: string
  /** Without `/api2/json`. */
  path: string
  status: number
  body: string
}

/** Such as `GET /nodes/{node}/status`. */
export function nameCall(method: string, path: string): string {
  const template = findEndpoint(loadSchema('9.2'), method, path.split('?')[0]!)?.template
  return `${method} ${template ?? '(a path that the schema lacks)'}`
}

export function addAnswer(shapes: CallShapes, { method, path, status, body }: ApiAnswer): void {
  const call = nameCall(method, path)
  const fields = status === 200 ? listFieldsOfBody(body) : []
  shapes.set(call, new Set([...(shapes.get(call) ?? []), `status ${status}`, ...fields]))
}

function listFieldsOfBody(body: string): string[] {
  try {
    const { data } = JSON.parse(body)
    return [`data: ${typeOf(data)}`, ...listFields(data)]
  } catch {
    return ['no JSON']
  }
}

function typeOf(value: unknown): string {
  if (value === null) return 'null'
  return Array.isArray(value) ? 'list' : typeof value
}

function listFields(value: unknown, prefix = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((row) => listFields(row, prefix))
  if (typeOf(value) !== 'object') return []

  return Object.entries(value as object).flatMap(([key, inner]) => {
    // The keys of /access/permissions are paths, such as /pool/sales. scsi0 and scsi1 are one kind of field.
    const name = prefix + (/^[a-z][\w -]*$/i.test(key) ? key.replace(/\d+$/, 'N') : '*')
    const fields = [`${name}: ${typeOf(inner)}`]
    if (withFixedKeys.includes(key)) fields.push(...listFields(inner, `${name}.`))
    if (withNamesAsKeys.includes(key)) fields.push(...listFields(Object.values(inner ?? {}), `${name}.*.`))
    return fields
  })
}

export interface CallDifference {
  call: string
  onlyHere: string[]
  onlySimulated: string[]
}

export function compareShapes(here: CallShapes, simulated: CallShapes) {
  const subtract = (from: Iterable<string>, other: { has(item: string): boolean }) =>
    [...from].filter((item) => !other.has(item)).sort()

  const common = [...here.keys()].filter((call) => simulated.has(call)).sort()
  const differences = common.map(
    (call): CallDifference => ({
      call,
      onlyHere: subtract(here.get(call)!, simulated.get(call)!),
      onlySimulated: subtract(simulated.get(call)!, here.get(call)!),
    }),
  )
  return {
    comparedCount: common.length,
    differences: differences.filter(({ onlyHere, onlySimulated }) => onlyHere.length + onlySimulated.length > 0),
    sentOnlyHere: subtract(here.keys(), simulated),
    sentOnlyToSimulator: subtract(simulated.keys(), here),
  }
}

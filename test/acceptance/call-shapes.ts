/**
 * Lets the acceptance test report how a real cluster's API responses differ from the simulator's.
 *
 * Each response is reduced to its shape, which is a set of strings such as `status 200` and `uptime: number`, and is
 * filed under its endpoint, such as `GET /nodes/{node}/status`.
 *
 * Shapes end up in the report, so they must not contain data from the cluster. Some nested objects use node or guest
 * names as keys, so we only read the top level of a response and the nested objects that are listed below.
 */
import { loadSchema } from '../../src/simulator/schema/load.ts'
import { findEndpoint } from '../../src/simulator/schema/verify.ts'

const objectsWithFixedKeys = ['manager_status', 'quorum', 'nodelist', 'totem', 'ha', 'memory', 'cpuinfo', 'rootfs']
const objectsKeyedByName = ['service_status', 'lrm_status', 'node_status']

/** The statuses and field types seen so far, by endpoint. */
export type CallShapes = Map<string, Set<string>>

export interface ApiAnswer {
  method: string
  /** The request path, without the `/api2/json` prefix. */
  path: string
  status: number
  body: string
}

/** Returns the method and the path's template from the API schema, such as `GET /nodes/{node}/status`. */
export function nameCall(method: string, path: string): string {
  const template = findEndpoint(loadSchema('9.2'), method, path.split('?')[0]!)?.template
  return `${method} ${template ?? '(a path that the schema lacks)'}`
}

/** Merges the shape of one response into `shapes`. */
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

/** Lists an object's fields as `name: type`. For an array, lists the fields of all its rows. */
function listFields(value: unknown, prefix = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((row) => listFields(row, prefix))
  if (typeOf(value) !== 'object') return []

  return Object.entries(value as object).flatMap(([key, inner]) => {
    // Replace keys that aren't field names with `*`, such as the path `/pool/sales` in `/access/permissions`. Also
    // merge numbered keys, so `scsi0` and `scsi1` both become `scsiN`.
    const name = prefix + (/^[a-z][\w -]*$/i.test(key) ? key.replace(/\d+$/, 'N') : '*')
    const fields = [`${name}: ${typeOf(inner)}`]
    if (objectsWithFixedKeys.includes(key)) fields.push(...listFields(inner, `${name}.`))
    if (objectsKeyedByName.includes(key)) fields.push(...listFields(Object.values(inner ?? {}), `${name}.*.`))
    return fields
  })
}

export interface CallDifference {
  call: string
  onlyHere: string[]
  onlySimulated: string[]
}

/** Compares the shapes from the cluster under test (`here`) with those from the simulator. */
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

/**
 * The HTTP endpoints for Proxmox's automatic installer. On boot, an installer posts its serial number and MAC addresses
 * to get its answer file (the installation settings). It posts again when it has finished.
 *
 * The answer file contains a password hash and makes the host erase a disk. The URL therefore includes a secret token,
 * and the file is only served during a time window that an admin has opened for that host. This module parses the
 * requests and picks the status codes, while the `InstallPorts` callbacks make the decisions.
 */
import { type Context, Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'
import { z } from 'zod'
import type { Log } from '../../../core/log.ts'
import type { Release } from './answer-file.ts'

/** What an installer reports about its host. */
export interface Machine {
  serial: string
  macs: string[]
  /** The installer's release. Undefined if it doesn't report one. */
  release?: Release | undefined
}

/** Why a request got no answer file. `misfit` means that we can't build a file that this installer supports. */
export type Refusal = 'no-window' | 'wrong-machine' | 'served-before' | 'misfit'

export interface InstallPorts {
  /** Handles a request for the answer file, which is returned only once and only to the right host. */
  ask(token: string, machine: Machine, from: string): Promise<{ answer: string } | { refused: Refusal }>
  /** Handles the report that an installation has finished. Returns `false` if we weren't expecting one. */
  installed(token: string, machine: Machine, address: string | undefined): Promise<boolean>
  log: Pick<Log, 'error'>
}

const maxBodyBytes = 256 * 1024
const maxSerialLength = 128
const maxInterfaceCount = 64

/**
 * Creates the app with the installer's two endpoints, one for the answer file and one for the final report. Outside an
 * installation window they respond with 404, like any unknown path.
 */
export function installListener({ ask, installed, log }: InstallPorts): Hono {
  const app = new Hono()
  app.use('*', bodyLimit({ maxSize: maxBodyBytes, onError: (c) => c.body(null, 413) }))

  app.post('/answer/:token', async (c) => {
    const machine = parseMachine(await readJson(c.req))
    if (!machine) return c.body(null, 400)

    const result = await ask(c.req.param('token'), machine, clientAddress(c))
    if ('answer' in result) {
      return c.body(result.answer, 200, { 'content-type': 'application/toml', 'cache-control': 'no-store' })
    }
    return c.body(null, result.refused === 'no-window' ? 404 : 403)
  })

  app.post('/installed/:token', async (c) => {
    const machine = parseMachine(await readJson(c.req))
    if (!machine) return c.body(null, 400)

    const wasExpected = await installed(c.req.param('token'), machine, machine.address)
    return c.body(null, wasExpected ? 200 : 404)
  })

  app.notFound((c) => c.body(null, 404))
  app.onError((error, c) => {
    // Don't log the path, because it contains the token.
    log.error({ error: error.name }, 'an installer could not be answered')
    return c.body(null, 503)
  })
  return app
}

const clientAddress = (c: Context): string =>
  (c.env as { incoming?: { socket?: { remoteAddress?: string } } }).incoming?.socket?.remoteAddress ?? '?'

const interfacesSchema = z.array(
  z.object({
    mac: z.string().toLowerCase().catch(''),
    address: z
      .string()
      .regex(/^[\da-fA-F.:/]{2,64}$/)
      .optional()
      .catch(undefined),
    'is-management': z.boolean().optional().catch(undefined),
  }),
)

/**
 * The body of both requests. The answer file request uses `network_interfaces`, and the final report uses
 * `network-interfaces`.
 */
const messageSchema = z
  .object({
    dmi: z.object({ system: z.object({ serial: z.string() }) }),
    iso: z.object({ release: z.string() }).optional().catch(undefined),
  })
  .and(
    z.union([z.object({ network_interfaces: interfacesSchema }), z.object({ 'network-interfaces': interfacesSchema })]),
  )

/**
 * Parses an installer's request body, or returns `undefined` if it is invalid. `address` is the IP address of the
 * management interface.
 */
function parseMachine(json: unknown): (Machine & { address: string | undefined }) | undefined {
  const { data } = messageSchema.safeParse(json)
  if (!data) return undefined

  const interfaces = 'network_interfaces' in data ? data.network_interfaces : data['network-interfaces']
  const [, major, minor] = /^(\d{1,3})\.(\d{1,3})/.exec(data.iso?.release ?? '') ?? []
  return {
    serial: data.dmi.system.serial.trim().slice(0, maxSerialLength),
    macs: interfaces.slice(0, maxInterfaceCount).map(({ mac }) => mac),
    release: major === undefined ? undefined : { major: Number(major), minor: Number(minor) },
    address: interfaces.find((card) => card['is-management'])?.address,
  }
}

async function readJson(request: { json(): Promise<unknown> }): Promise<unknown> {
  try {
    return await request.json()
  } catch {
    // Anyone on the network can send a malformed body, so we reject it without logging.
    return undefined
  }
}

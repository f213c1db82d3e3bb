/**
 * The HTTP server for Proxmox's automatic installer. A booting installer posts its serial number and MAC addresses to
 * get its answer file (the settings of the installation), and posts again when it has finished.
 *
 * The answer file makes the host erase a disk and contains a password hash. So the URL carries a secret token, and the
 * file is served only during a "window" that an admin has opened for that host. This file parses the requests and
 * chooses the status codes; the functions in `InstallPorts` decide.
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
  /** Release of the installer. Absent when it does not report it. */
  release?: Release | undefined
}

/** `misfit`: this installer does not support the answer file. */
export type Refusal = 'no-window' | 'wrong-machine' | 'served-before' | 'misfit'

export interface InstallPorts {
  /** Returns the answer file once, to the right host only. */
  ask(token: string, machine: Machine, from: string): Promise<{ answer: string } | { refused: Refusal }>
  /** The installation has ended. False when none was expected. */
  installed(token: string, machine: Machine, address: string | undefined): Promise<boolean>
  log: Pick<Log, 'error'>
}

const maxBodyBytes = 256 * 1024
const maxSerialLength = 128
const maxInterfaceCount = 64

/**
 * The HTTP endpoints that Proxmox's installer calls: one for the answer file, one for its report. Without an open
 * window they answer 404, like any unknown path.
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
    // The path is not logged, because it contains the token.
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

/** Requests for an answer file name the network interfaces with an underscore, reports at the end with a hyphen. */
const messageSchema = z
  .object({
    dmi: z.object({ system: z.object({ serial: z.string() }) }),
    iso: z.object({ release: z.string() }).optional().catch(undefined),
  })
  .and(
    z.union([z.object({ network_interfaces: interfacesSchema }), z.object({ 'network-interfaces': interfacesSchema })]),
  )

/** Parses an installer's message, and ignores any other. `address` is that of the management interface. */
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
    // Anybody on the network can send a bad body, so it is refused without a line in the log.
    return undefined
  }
}

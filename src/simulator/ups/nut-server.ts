/**
 * Adds a UPS to a simulated cluster, and serves its status on a loopback port like `upsd` from Network UPS Tools (NUT).
 *
 * NUT uses a line-based protocol over TCP, of which we only simulate `LIST VAR`. For example, `LIST VAR ups` returns
 * lines like this one, where `OB` means on battery, `OL` would mean on mains power, and `LB` a low battery:
 *
 *     VAR ups ups.status "OB DISCHRG"
 *
 * The server can also imitate two faults: stale data, and accepting a connection without ever responding.
 */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import type { SimCluster } from '../model/model.ts'
import { isUpsEmpty, type SimUps, type UpsSettings } from '../model/ups.ts'
import { changeUps, measureUps, runUps, type UpsChange } from './battery.ts'

export interface RunningUps {
  address: { host: string; port: number }
  name: string
  change(change: UpsChange): void
  close(): Promise<void>
}

const NAME = 'ups'
const HOST = '127.0.0.1'

const DEFAULT_SETTINGS: UpsSettings = {
  fullRuntimeSeconds: 1800,
  lowRuntimeSeconds: 120,
  rechargeSeconds: 600,
  pace: 'simulated',
}

export async function startUps(sim: SimCluster, settings: Partial<UpsSettings> = {}): Promise<RunningUps> {
  const ups: SimUps = { ...DEFAULT_SETTINGS, ...settings, mains: 'on', replies: 'fresh', charge: 1, updatedAt: 0 }
  sim.ups = ups
  runUps(sim)

  const sockets = new Set<Socket>()
  const server = createServer((socket) => {
    sockets.add(socket)
    socket.on('close', () => sockets.delete(socket))

    const lines = createInterface({ input: socket })
    lines.on('error', () => socket.destroy())
    lines.on('line', (line) => {
      if (ups.replies !== 'silent') socket.write(`${respondTo(sim, ups, line).join('\n')}\n`)
    })
  })
  await once(server.listen(0, HOST), 'listening')

  return {
    address: { host: HOST, port: (server.address() as AddressInfo).port },
    name: NAME,
    change: (change) => changeUps(sim, change),
    async close() {
      for (const socket of sockets) socket.destroy()
      await new Promise((resolve) => server.close(resolve))
    },
  }
}

function respondTo(sim: SimCluster, ups: SimUps, line: string): string[] {
  const [command, subject, name] = line.trim().split(/\s+/)
  if (command?.toUpperCase() !== 'LIST') return ['ERR UNKNOWN-COMMAND']
  if (subject?.toUpperCase() !== 'VAR' || name === undefined) return ['ERR INVALID-ARGUMENT']
  if (name.toLowerCase() !== NAME) return ['ERR UNKNOWN-UPS']
  if (ups.replies === 'stale') return ['ERR DATA-STALE']

  const { chargePercent, runtimeSeconds } = measureUps(sim)
  const variables = {
    'battery.charge': chargePercent,
    'battery.runtime': runtimeSeconds,
    'ups.status': listStatusWords(ups, runtimeSeconds).join(' '),
    ...ups.variables,
  }
  const lines = Object.entries(variables).map(([key, value]) => `VAR ${name} ${key} ${JSON.stringify(String(value))}`)
  return [`BEGIN LIST VAR ${name}`, ...lines, `END LIST VAR ${name}`]
}

function listStatusWords(ups: SimUps, runtimeSeconds: number): string[] {
  if (isUpsEmpty(ups)) return ['OB', 'LB', 'OFF']

  const words = ups.mains === 'on' ? ['OL'] : ['OB', 'DISCHRG']
  if (ups.mains === 'on' && ups.charge < 1) words.push('CHRG')
  if (runtimeSeconds <= ups.lowRuntimeSeconds) words.push('LB')
  return words
}

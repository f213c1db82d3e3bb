/**
 * A picture of 1920 × 1080, from the call to its PNG. A stand-in for the node sends prepared bytes, so Proxmox's own
 * time is left out. The client runs this file as a process of its own, whose memory is then only the client's.
 *
 * The way through Redis and the upload to the chat are left out too.
 */
import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { encodePng } from '../../src/features/png/encode-png.ts'
import { DESKTOP_SIZE, drawDesktop } from '../../src/simulator/terminal/pictures.ts'
import { connectTo, guest, sendInPieces, startConsoleNode } from '../proxmox/screen/console-node.ts'
import { handshake, rawHeader, update } from '../proxmox/screen/rfb-stream.ts'
import { type Figure, median, round } from './figures.ts'

const thisFile = fileURLToPath(import.meta.url)
const sampleCount = 9
const { width, height } = DESKTOP_SIZE

interface ClientReport {
  samples: { readMs: number; totalMs: number }[]
  pngMb: number
  idleMb: number
  peakMb: number
  longestBlockMs: number
  cpuMsPerPicture: number
}

const readMemoryMb = (): number => round(process.memoryUsage.rss() / 1e6)

async function runClient(endpoint: string, ca: string): Promise<ClientReport> {
  const pve = connectTo(endpoint, ca)
  await pve.sendKey(guest, 'shift')
  const idleMb = readMemoryMb()
  const cpuBefore = process.cpuUsage()
  const delays = monitorEventLoopDelay({ resolution: 1 })
  delays.enable()

  const samples: ClientReport['samples'] = []
  let pngMb = 0
  let peakMb = idleMb
  const sampler = setInterval(() => (peakMb = Math.max(peakMb, readMemoryMb())), 10)
  while (samples.length < sampleCount) {
    const startMs = performance.now()
    const screen = await pve.guestScreen(guest)
    const readMs = performance.now() - startMs
    pngMb = round((await encodePng(screen)).length / 1e6)
    samples.push({ readMs, totalMs: performance.now() - startMs })
  }
  clearInterval(sampler)
  await pve.close()

  const { user, system } = process.cpuUsage(cpuBefore)
  const cpuMsPerPicture = round((user + system) / 1000 / sampleCount)
  return { samples, pngMb, idleMb, peakMb, cpuMsPerPicture, longestBlockMs: round(delays.max / 1e6) }
}

async function measurePicture(name: string, content: string, pixels: Buffer): Promise<Figure> {
  const stream = Buffer.concat([handshake(width, height), update(rawHeader(0, 0, width, height)), pixels])
  const proxy = await startConsoleNode(async ({ accept }) => sendInPieces(await accept(), stream))
  const client = promisify(execFile)(process.execPath, [thisFile, proxy.node.url, proxy.ca])
  const { samples, ...details }: ClientReport = JSON.parse((await client.finally(proxy.close)).stdout)

  const totalsMs = samples.map(({ totalMs }) => totalMs)
  const max = round(Math.max(...totalsMs))
  return {
    name,
    what: `from the call to the PNG, for ${width} × ${height} pixels of ${content} over TLS on loopback`,
    unit: 'ms',
    samples: samples.length,
    measured: { p50: median(totalsMs), max, 'read.p50': median(samples.map(({ readMs }) => readMs)) },
    target: 'max < 1000 ms',
    holds: max < 1000,
    details,
  }
}

export async function measure(): Promise<Figure[]> {
  const lines = Array.from({ length: 25 }, () => randomBytes(60).toString('base64'))
  const desktop = Buffer.from(drawDesktop('bench', lines).colors.buffer)
  return [
    await measurePicture('screen', 'a desktop', desktop),
    await measurePicture('screen-noise', 'noise', randomBytes(desktop.length)),
  ]
}

const [, program, endpoint = '', ca = ''] = process.argv
if (program === thisFile) console.log(JSON.stringify(await runClient(endpoint, ca)))

import { readFile } from 'node:fs/promises'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import type { ListedMessage } from '../../src/core/message.ts'
import { findFreePort } from '../fixtures/free-port.ts'
import { until } from '../until.ts'
import { type Figure, percentiles, round } from './figures.ts'
import { type BenchInstallation, cli, lineWith } from './installation.ts'

const studentCount = 30
const lineIntervalMs = 8000

/** The first lesson, a node failure at ten times real time, and the reset with which the second lesson begins. */
const lines = [
  ...['learn start', 'learn speed 10', 'vm list', 'vm start db1', 'vm migrate web1 pve2', 'learn hint', 'learn check'],
  ...['learn answer b', 'learn cut pve3', 'status', 'incident list', 'learn next'],
]

/**
 * A real `quorum class`. Each student does what an open page does: follows the stream and reads the cluster every
 * second. A class runs in one process, so answers queue up once it needs a whole core. Requests to a student's cluster
 * go through a pipe, so the figures include almost no TLS. Challenges and the exam are not measured.
 */
export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const port = await findFreePort()
  const env = { QUORUM_DATA: await bench.folder() }
  const program = bench.spawn([cli, 'class', '--address', '127.0.0.1', '--port', String(port)], env)
  const pin = (await lineWith(program, 'PIN')).replace(/\D/g, '')
  const pids = await withDescendants(program.pid!)
  const closing = new AbortController()
  bench.defer(async () => closing.abort())
  const cpuBeforeMs = await sum(pids, cpuMs)
  const beganAt = performance.now()
  const byStudent = await Promise.all(
    Array.from({ length: studentCount }, async (_, index) => {
      await delay((index * lineIntervalMs) / studentCount)
      return study(await openPage(`http://127.0.0.1:${port}`, `Student ${index}`, pin, closing.signal))
    }),
  )
  const cpu = round(((await sum(pids, cpuMs)) - cpuBeforeMs) / ((performance.now() - beganAt) / 1000))
  const peak = round(await sum(pids, peakMegabytes))
  const answers = percentiles(byStudent.flat())
  const what = `${studentCount} students who each type a line every ${lineIntervalMs / 1000} s`
  const details = Object.fromEntries(lines.map((line, i) => [line, percentiles(byStudent.map((waits) => waits[i]!))]))
  return [
    {
      name: 'classroom-answers',
      what: `from a line to its first card; ${what}`,
      unit: 'ms',
      samples: byStudent.flat().length,
      measured: answers,
      target: 'p95 < 500',
      holds: answers.p95 < 500,
      details,
    },
    {
      name: 'classroom-cpu',
      what: `processor time a second, Redis included; ${what}`,
      unit: 'ms',
      samples: 1,
      measured: { cpu },
      target: '< 1000',
      holds: cpu < 1000,
    },
    {
      name: 'classroom-memory',
      what: `resident memory, Redis included; ${what}`,
      unit: 'MB',
      samples: 1,
      measured: { peak },
      target: '< 1000',
      holds: peak < 1000,
    },
  ]
}

async function study({ send, answers }: Awaited<ReturnType<typeof openPage>>): Promise<number[]> {
  const waitsMs: number[] = []
  for (const [index, line] of lines.entries()) {
    await delay(lineIntervalMs)
    const sentAt = performance.now()
    const reply = await send(line)
    if (!reply.ok) throw new Error(`${line} was not taken: ${await reply.text()}`)
    const { arrivedAt } = await until(() => [...answers.values()][index], `the answer to ${line}`)
    waitsMs.push(arrivedAt - sentAt)
  }
  const failure = [...answers.values()].find(({ message }) => message.error)
  if (failure) throw new Error(`a line of the lesson has failed: ${JSON.stringify(failure.message)}`)
  return waitsMs
}

async function openPage(url: string, name: string, pin: string, signal: AbortSignal) {
  const joined = await fetch(`${url}/join`, {
    method: 'POST',
    body: new URLSearchParams({ name, pin }),
    redirect: 'manual',
  })
  const headers = { cookie: joined.headers.get('set-cookie')!.split(';')[0]!, 'content-type': 'application/json' }
  const { channel } = await (await fetch(`${url}/api/classroom`, { headers })).json()
  const answers = new Map<string, ListedMessage & { arrivedAt: number }>()
  async function follow(): Promise<void> {
    const { body } = await fetch(`${url}/api/stream?channel=${channel}`, { headers, signal })
    for await (const line of createInterface({ input: Readable.fromWeb(body as never) })) {
      const card: ListedMessage | undefined = line.startsWith('data: ') ? JSON.parse(line.slice(6)) : undefined
      if (!card || !/^c-\w+$/.test(card.id)) continue
      answers.set(card.id, { ...card, arrivedAt: answers.get(card.id)?.arrivedAt ?? performance.now() })
    }
  }
  async function watchCluster(): Promise<void> {
    while (!signal.aborted) {
      await (await fetch(`${url}/api/classroom/lab`, { headers })).text()
      await delay(1000)
    }
  }
  Promise.all([follow(), watchCluster()]).catch((error) => {
    if (!signal.aborted) throw error
  })
  const send = (text: string) =>
    fetch(`${url}/api/messages`, { method: 'POST', headers, body: JSON.stringify({ channel, text }) })
  return { send, answers }
}

async function withDescendants(pid: number): Promise<number[]> {
  const children = (await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8')).match(/\d+/g) ?? []
  return [pid, ...(await Promise.all(children.map(Number).map(withDescendants))).flat()]
}

const sum = async (pids: number[], read: (pid: number) => Promise<number>): Promise<number> =>
  (await Promise.all(pids.map(read))).reduce((total, value) => total + value)

const peakMegabytes = async (pid: number): Promise<number> =>
  Number(/VmHWM:\s*(\d+)/.exec(await readFile(`/proc/${pid}/status`, 'utf8'))![1]) / 1024

/** The kernel counts in hundredths of a second. */
async function cpuMs(pid: number): Promise<number> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8')
  const [user = 0, system = 0] = stat.slice(stat.lastIndexOf(')')).split(' ').slice(12, 14).map(Number)
  return (user + system) * 10
}

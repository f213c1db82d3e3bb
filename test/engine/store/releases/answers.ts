/** Asks a release, or today's code, the same lines on the same cluster, and stores the answers. */
import { readFile, writeFile } from 'node:fs/promises'
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Message } from '../../../../src/core/message.ts'
import { prepareExamples } from '../../../commands/fixtures/example-cluster.ts'
import { CommandHarness } from '../../../commands/fixtures/harness.ts'

export interface Recording {
  /** By the path of each command. */
  rights: Record<string, { role: string; risk: string }>
  /** The examples of all commands. */
  lines: string[]
  /** By the typed line. */
  answers: Record<string, Message>
}

const recordingPath = (commit: string): string => `test/engine/store/releases/answers/${commit}.json.gz`

export const writeRecording = (commit: string, recording: Recording): Promise<void> =>
  writeFile(recordingPath(commit), gzipSync(JSON.stringify(recording, null, 1)))

export const readRecording = async (commit: string): Promise<Recording> =>
  JSON.parse(gunzipSync(await readFile(recordingPath(commit))).toString())

const startMs = Date.parse('2026-12-16T10:00:00.500Z')
const secondsPerTaskRead = 5
/** Long enough for every guest to have booted. */
const settleSeconds = 600

/** Releases are recorded with one administrator's token for reading and acting, as `access list` and `doctor` show. */
export function readWithActingToken({ reader, proxmox }: CommandHarness): void {
  Object.assign(reader, proxmox, { close: reader.close })
}

/**
 * Time decides the load of guests, the HA manager and who is on call. So this cluster begins on a fixed date, its clock moves
 * only while somebody waits for a task, and `Date.now` follows it until the cluster is closed.
 */
export async function openExampleCluster(): Promise<{ harness: CommandHarness; close(): Promise<void> }> {
  // The harness keeps `Date.now` as it finds it, but its certificates need the real date.
  const readRealMs = Date.now
  let readMs = readRealMs
  Date.now = () => readMs()

  Object.defineProperty(performance, 'timeOrigin', { configurable: true, get: () => startMs - performance.now() })
  const harness = await CommandHarness.open({ speed: 0, grant: 'administrator' })
  readWithActingToken(harness)
  Reflect.deleteProperty(performance, 'timeOrigin')

  const { cluster } = harness.sim
  cluster.intercept = async ({ path }, carryOut) => {
    if (/\/tasks\/.+\/status$/.test(path)) await cluster.clock.advance(secondsPerTaskRead)
    return carryOut()
  }
  await prepareExamples(cluster, harness.proxmox)
  // Between equal nodes, the noise in their usage would decide where a new guest goes.
  cluster.nodes[1]!.hardware.memory *= 2
  await cluster.clock.advance(settleSeconds)
  readMs = () => Math.floor(cluster.clock.now()) * 1000

  return {
    harness,
    async close() {
      Date.now = readRealMs
      await harness.close()
    },
  }
}

/** These have another card while all is well. */
const calmLines = ['status', 'down', 'incident list']

/** Types each line as an admin, and returns the first card that answers it. */
export async function askAll(harness: CommandHarness, lines: string[]): Promise<Recording['answers']> {
  const answers: Recording['answers'] = {}
  for (const line of calmLines.filter((calm) => lines.includes(calm))) {
    answers[`${line} (without incidents)`] = await ask(harness, line)
  }

  harness.incidents.begin('i-4f2a9c', { kind: 'node.lost', node: 'pve3' })
  harness.incidents.begin('i-77b1e0', { kind: 'storage.lost', storage: 'nas', node: 'pve1' })
  harness.incidents.begin('i-0ver00', { kind: 'guest.restarted', guest: 'vm:101', node: 'pve1' })
  for (const line of lines) answers[line] = await ask(harness, line)
  return answers
}

async function ask(harness: CommandHarness, line: string): Promise<Message> {
  harness.forgetLanguages()
  const { key: _key, onlyTo: _onlyTo, ...message } = await harness.say(line, 'admin')
  // Pictures would be most of a recording.
  if (message.image) message.image = { ...message.image, url: '' }
  return JSON.parse(JSON.stringify(message))
}

/**
 * Records the bot's replies to a list of commands on a reproducible simulated cluster. We store a recording for each
 * release, and the backward compatibility test compares the current code's replies with it.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Message } from '../../../../src/core/message.ts'
import { prepareExamples } from '../../../commands/fixtures/example-cluster.ts'
import { CommandHarness } from '../../../commands/fixtures/harness.ts'

export interface Recording {
  /** The required role and risk class of each command, by its path. */
  rights: Record<string, { role: string; risk: string }>
  /** The example command lines of all commands. */
  lines: string[]
  /** The replies, by command line. */
  answers: Record<string, Message>
}

const recordingPath = (commit: string): string => `test/engine/store/releases/answers/${commit}.json.gz`

export const writeRecording = (commit: string, recording: Recording): Promise<void> =>
  writeFile(recordingPath(commit), gzipSync(JSON.stringify(recording, null, 1)))

export const readRecording = async (commit: string): Promise<Recording> =>
  JSON.parse(gunzipSync(await readFile(recordingPath(commit))).toString())

const startMs = Date.parse('2026-12-16T10:00:00.500Z')
const secondsPerTaskRead = 5
/** Long enough for every guest to finish booting. */
const settleSeconds = 600

/**
 * Makes the harness read with the acting token. The releases were recorded with a single administrator token for both,
 * which shows in the output of `access list` and `doctor`.
 */
export function readWithActingToken({ reader, proxmox }: CommandHarness): void {
  Object.assign(reader, proxmox, { close: reader.close })
}

/**
 * Opens a cluster that behaves the same on every run.
 *
 * Guest load, the HA manager and the on-call rotation all depend on the time. So the cluster starts on a fixed date,
 * its clock only advances on its own when a task's status is polled, and `Date.now` follows that clock until `close`.
 */
export async function openExampleCluster(): Promise<{ harness: CommandHarness; close(): Promise<void> }> {
  // Replace `Date.now` up front, because the harness keeps a reference to it. It returns the real time for now, which
  // the certificates need.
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
  // Make one node larger. Between equal nodes, random noise in their usage would decide where a new guest goes.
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

/** Commands that reply differently when there are no incidents, so we record them in both situations. */
const incidentDependentLines = ['status', 'down', 'incident list']

/** Sends each command as an admin, and returns the first reply to each. */
export async function askAll(harness: CommandHarness, lines: string[]): Promise<Recording['answers']> {
  const answers: Recording['answers'] = {}
  for (const line of incidentDependentLines.filter((candidate) => lines.includes(candidate))) {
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
  // Drop the image data, which would otherwise make up most of a recording.
  if (message.image) message.image = { ...message.image, url: '' }
  return JSON.parse(JSON.stringify(message))
}

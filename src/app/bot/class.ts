/**
 * Starts the bot of `quorum class`, with a web chat and the course and nothing else.
 *
 * It reads no quorum.yaml and has no cluster of its own, so a teacher needs no Proxmox. There is no worker process
 * either: each student's simulated cluster brings its worker along, inside this process.
 */
import { createHmac } from 'node:crypto'
import { type Config, type Environment, loadConfig, loadKey } from '../../config.ts'
import { type ClassKeys, teacherIdentity } from '../classroom/admission.ts'
import type { Host } from '../classroom/installation.ts'
import { localMembership } from '../membership.ts'
import { type RunningBot, startBot } from './bot.ts'

interface ClassOptions {
  environment: Environment
  listen: { host: string; port: number }
  /** The address at which students reach this machine. */
  publicUrl: string
  size: number
  lessons: Host['lessons']
}

export async function startClass({
  environment,
  listen,
  publicUrl,
  size,
  lessons,
}: ClassOptions): Promise<RunningBot & ClassKeys> {
  const key = loadKey({ dataDir: environment.dataDir, env: {} })

  const defaults = loadConfig({ role: 'lab', env: {} })
  const anyFreePort = { host: '127.0.0.1', port: 0 }
  const config: Config = {
    ...defaults,
    chat: { web: { listen, signIn: 'link' } },
    roles: [{ role: 'admin', who: [teacherIdentity] }],
    classroom: { students: [], teachers: [], size },
    oncall: { ...defaults.oncall, tz: Intl.DateTimeFormat().resolvedOptions().timeZone },
    http: { listen: anyFreePort, monitoring: { listen: anyFreePort }, publicUrl },
  }

  const classKeys = deriveKeys(key)
  const bot = await startBot({ config, environment, key, membership: localMembership(false), classKeys, lessons })
  return { ...bot, ...classKeys }
}

/** The PIN and the teacher's key follow from the key in the data folder, so what the teacher has written on the board still holds after a restart. */
function deriveKeys(key: Buffer): ClassKeys {
  const derive = (purpose: string): Buffer => createHmac('sha256', key).update(purpose).digest()
  return {
    pin: String(100_000 + (derive('class pin').readUInt32BE() % 900_000)),
    teacherKey: derive('class teacher').toString('hex', 0, 16),
  }
}

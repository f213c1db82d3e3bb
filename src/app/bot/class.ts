/**
 * Starts the bot for `quorum class`, which only offers the web chat and the course.
 *
 * It doesn't read quorum.yaml and has no real cluster, so a teacher doesn't need Proxmox. There is no worker process
 * either: each student's simulated cluster runs its own worker inside this process.
 */
import { createHmac } from 'node:crypto'
import { type Config, type Environment, loadConfig, loadKey } from '../../config.ts'
import type { Language } from '../../core/language.ts'
import { type ClassKeys, teacherIdentity } from '../classroom/admission.ts'
import type { Host } from '../classroom/installation.ts'
import { localMembership } from '../membership.ts'
import { type RunningBot, startBot } from './bot.ts'

interface ClassOptions {
  environment: Environment
  listen: { host: string; port: number }
  /** The URL at which students reach this machine. */
  publicUrl: string
  /** The maximum number of students. */
  size: number
  lessons: Host['lessons']
  /** The language of the name under which the teacher appears. @default en */
  language?: Language
}

const teacherNames: Record<Language, string> = { en: 'Teacher', es: 'Docente' }

export async function startClass({
  environment,
  listen,
  publicUrl,
  size,
  lessons,
  language = 'en',
}: ClassOptions): Promise<RunningBot & ClassKeys> {
  const key = loadKey({ dataDir: environment.dataDir, env: {} })

  const defaults = loadConfig({ role: 'lab', env: {} })
  const anyFreePort = { host: '127.0.0.1', port: 0 }
  const config: Config = {
    ...defaults,
    chat: { web: { listen, signIn: 'link' } },
    people: [{ name: teacherNames[language], ids: [teacherIdentity] }],
    roles: [{ role: 'admin', who: [teacherIdentity] }],
    classroom: { students: [], teachers: [], size },
    oncall: { ...defaults.oncall, tz: Intl.DateTimeFormat().resolvedOptions().timeZone },
    http: { listen: anyFreePort, monitoring: { listen: anyFreePort }, publicUrl },
  }

  const classKeys = deriveKeys(key)
  const bot = await startBot({ config, environment, key, membership: localMembership(false), classKeys, lessons })
  return { ...bot, ...classKeys }
}

/**
 * Derives the six-digit class PIN and the teacher's key from the installation's key, so that the PIN that the teacher
 * wrote on the board still works after a restart.
 */
function deriveKeys(key: Buffer): ClassKeys {
  const derive = (purpose: string): Buffer => createHmac('sha256', key).update(purpose).digest()
  return {
    // A number from 100000 to 999999.
    pin: String(100_000 + (derive('class pin').readUInt32BE() % 900_000)),
    teacherKey: derive('class teacher').toString('hex', 0, 16),
  }
}

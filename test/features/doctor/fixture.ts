import { randomBytes } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect } from 'vitest'
import { openToolDoctor } from '../../../src/app/cli/doctor.ts'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { parseRedisUrl } from '../../../src/config.ts'
import type { Language } from '../../../src/core/language.ts'
import { type PrivateRedis, startPrivateRedis } from '../../../src/engine/store/private-redis.ts'
import { connect, type Redis } from '../../../src/engine/store/redis.ts'
import type { DoctorCheck } from '../../../src/features/doctor/port.ts'
import type { ClusterConfig } from '../../../src/simulator/model/model.ts'
import { type RunningSim, startSim } from '../../../src/simulator/sim.ts'
import { listAllPrivileges, permissionsOf } from '../../../src/syntax/command-permissions.ts'
import { Shell } from '../../fixtures/pveum.ts'

export const catalogue = await loadCatalogue()
export const everything = listAllPrivileges(catalogue, 'act', 9)
export const key = randomBytes(32).toString('hex')
export const secret = '11111111-2222-4333-8444-555555555555'

export let redis: PrivateRedis
export let connection: Redis
export let sim: RunningSim
export let shell: Shell
let folder: string

/** Starts Redis and a simulated cluster for the tests of a file, and resets the cluster before each. */
export function useCluster(): void {
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'quorum-doctor-'))
    ;[redis, sim] = await Promise.all([
      startPrivateRedis({ dir: folder, kind: 'test' }),
      // The tests create the role Quorum themselves, each with other privileges.
      startSim({ port: 0, seed: 1, grant: 'administrator' }),
    ])
    connection = connect(parseRedisUrl(redis.url)!, 'queue', () => {})
    await writeFile(join(folder, 'ca.pem'), sim.ca)
  })

  beforeEach(async () => {
    await shell?.close()
    await sim.reset('cluster')
    // After a reset, the cluster accepts no earlier ticket.
    shell = new Shell(sim)
  })

  afterAll(async () => {
    connection?.disconnect()
    await shell?.close()
    await sim?.close()
    await redis?.stop()
    await rm(folder, { recursive: true, force: true })
  })
}

interface Settings {
  act?: { id: string; secret: string }
  tls?: object
  ups?: object
  endpoints?: string[]
  env?: Record<string, string | undefined>
  more?: object
}

/** What a shell on the bot's machine would have. */
export async function environment(settings: Settings = {}): Promise<Record<string, string | undefined>> {
  const file = join(folder, 'quorum.json')
  const act = settings.act ?? sim.token
  const clusters = [
    {
      name: 'main',
      endpoints: settings.endpoints ?? sim.endpoints,
      tokens: { read: { id: sim.readToken.id, secret: `\${READ}` }, act: { id: act.id, secret: `\${ACT}` } },
      tls: settings.tls ?? { ca: join(folder, 'ca.pem') },
      ups: settings.ups,
    },
  ]
  await writeFile(file, JSON.stringify({ clusters, redis: { prefix: 'doctor' }, ...settings.more }))
  return {
    QUORUM_CONFIG: file,
    QUORUM_DATA: folder,
    QUORUM_KEY: key,
    REDIS_URL: redis.url,
    READ: sim.readToken.secret,
    ACT: act.secret,
    ...settings.env,
  }
}

export async function examine(settings: Settings = {}, language: Language = 'en'): Promise<DoctorCheck[]> {
  const doctor = await openToolDoctor(await environment(settings))
  try {
    return await doctor.examine({ language, signal: AbortSignal.timeout(20_000) })
  } finally {
    await doctor.close()
  }
}

export const findCheck = (checks: DoctorCheck[], what: string) => {
  const found = checks.find((check) => check.what === what)
  if (!found) throw new Error(`no check ${what}; there are ${checks.map((check) => check.what).join(', ')}`)
  return found
}

export const commandsThat = (checks: DoctorCheck[], verdict: DoctorCheck['verdict']) =>
  checks.filter((check) => check.area === 'command' && check.verdict === verdict)

export const access = (): ClusterConfig['access'] => sim.cluster.nodes[0]!.config.access

/** A token of a user of its own, whose rights come from one role on `/`. */
export async function tokenWith(role: string, privsep: 0 | 1): Promise<{ id: string; secret: string }> {
  await shell.run('pveum user add ops@pve')
  await shell.run(`pveum user token add ops@pve act --privsep ${privsep}`)
  await shell.run(`pveum acl modify / --users 'ops@pve' --roles ${role}`)
  if (privsep === 1) await shell.run(`pveum acl modify / --tokens 'ops@pve!act' --roles ${role}`)
  access().users.get('ops@pve')!.tokens.get('act')!.secret = secret
  return { id: 'ops@pve!act', secret }
}

/** Leaves out the line that starts a root worker, since that gives the token no right. */
const grants = (next: readonly string[]) => next.filter((line) => line !== 'quorum worker --root')

/** The doctor names the commands that fail without this privilege, and a line that makes them pass. */
export async function expectMissingPrivilegeToBeFound(
  missing: (typeof everything)[number],
  privsep: 0 | 1,
): Promise<void> {
  const rest = everything.filter((privilege) => privilege !== missing)
  await shell.run(`pveum role add Quorum --privs "${rest.join(',')}"`)
  const act = await tokenWith('Quorum', privsep)
  const failed = commandsThat(await examine({ act }), 'fail')
  const wanting = catalogue.entries.filter(
    (entry) =>
      entry.path === entry.file &&
      permissionsOf(entry, catalogue).act.some(
        (permission) => 'path' in permission && permission.privileges.includes(missing),
      ),
  )
  expect(failed.map(({ what }) => what)).toEqual(wanting.map(({ path }) => path))
  for (const { found, next: lines } of failed) {
    const next = grants(lines)
    expect(found).toContain(`ops@pve!act lacks ${missing} on /`)
    // Without Sys.Audit the token does not see the list, and all lines are needed.
    if (missing !== 'Sys.Audit') expect(next).toEqual([`pveum role modify Quorum --append 1 --privs "${missing}"`])
  }
  for (const line of new Set(failed.flatMap(({ next }) => grants(next)))) await shell.run(line)
  expect(commandsThat(await examine({ act }), 'fail')).toEqual([])
}

/**
 * Shared setup for the tests of `quorum doctor`, which checks an installation and suggests commands that fix its
 * problems. Call `useCluster` at the top of a test file, and then `examine` to run the doctor.
 */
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
/** All privileges that the `act` token needs on Proxmox VE 9 for every command to work. */
export const everything = listAllPrivileges(catalogue, 'act', 9)
export const key = randomBytes(32).toString('hex')
export const secret = '11111111-2222-4333-8444-555555555555'

export let redis: PrivateRedis
export let connection: Redis
export let sim: RunningSim
export let shell: Shell
let folder: string

/** Starts Redis and a simulated cluster for the current test file, and resets the cluster before each test. */
export function useCluster(): void {
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'quorum-doctor-'))
    ;[redis, sim] = await Promise.all([
      startPrivateRedis({ dir: folder, kind: 'test' }),
      // Don't create the `Quorum` role here, because each test creates it with different privileges.
      startSim({ port: 0, seed: 1, grant: 'administrator' }),
    ])
    connection = connect(parseRedisUrl(redis.url)!, 'queue', () => {})
    await writeFile(join(folder, 'ca.pem'), sim.ca)
  })

  beforeEach(async () => {
    await shell?.close()
    await sim.reset('cluster')
    // A reset invalidates all earlier login tickets, so open a new shell.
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

/** Overrides for the default configuration. */
interface Settings {
  /** The API token for making changes. */
  act?: { id: string; secret: string }
  tls?: object
  ups?: object
  endpoints?: string[]
  env?: Record<string, string | undefined>
  /** Additional top-level keys for the configuration file. */
  more?: object
}

/** Writes a configuration file, and returns the environment variables that a shell on the bot's machine would have. */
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

/** Runs the doctor with these settings and returns its checks. */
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

/** Returns the checks of individual chat commands that have this verdict. */
export const commandsThat = (checks: DoctorCheck[], verdict: DoctorCheck['verdict']) =>
  checks.filter((check) => check.area === 'command' && check.verdict === verdict)

export const access = (): ClusterConfig['access'] => sim.cluster.nodes[0]!.config.access

/** Creates the user `ops@pve` with a token whose only permissions come from `role` on `/`. Returns the token. */
export async function tokenWith(role: string, privsep: 0 | 1): Promise<{ id: string; secret: string }> {
  await shell.run('pveum user add ops@pve')
  await shell.run(`pveum user token add ops@pve act --privsep ${privsep}`)
  await shell.run(`pveum acl modify / --users 'ops@pve' --roles ${role}`)
  if (privsep === 1) await shell.run(`pveum acl modify / --tokens 'ops@pve!act' --roles ${role}`)
  access().users.get('ops@pve')!.tokens.get('act')!.secret = secret
  return { id: 'ops@pve!act', secret }
}

/** Filters suggested commands down to those that grant permissions, by dropping the one that starts a root worker. */
const onlyGrants = (next: readonly string[]) => next.filter((line) => line !== 'quorum worker --root')

/**
 * Asserts that, for a token with every privilege but `missing`, the doctor lists exactly the commands that need it, and
 * that running the doctor's suggestions makes them pass.
 */
export async function expectMissingPrivilegeToBeFound(
  missing: (typeof everything)[number],
  privsep: 0 | 1,
): Promise<void> {
  const otherPrivileges = everything.filter((privilege) => privilege !== missing)
  await shell.run(`pveum role add Quorum --privs "${otherPrivileges.join(',')}"`)
  const act = await tokenWith('Quorum', privsep)
  const failed = commandsThat(await examine({ act }), 'fail')
  const affectedCommands = catalogue.entries.filter(
    (entry) =>
      entry.path === entry.file &&
      permissionsOf(entry).act.some((permission) => 'path' in permission && permission.privileges.includes(missing)),
  )
  expect(failed.map(({ what }) => what)).toEqual(affectedCommands.map(({ path }) => path))
  for (const { found, next: lines } of failed) {
    const next = onlyGrants(lines)
    expect(found).toContain(`ops@pve!act lacks ${missing} on /`)
    // Without `Sys.Audit`, the token can't see the list of permissions, so the doctor has to suggest all the commands.
    if (missing !== 'Sys.Audit') expect(next).toEqual([`pveum role modify Quorum --append 1 --privs "${missing}"`])
  }
  for (const line of new Set(failed.flatMap(({ next }) => onlyGrants(next)))) await shell.run(line)
  expect(commandsThat(await examine({ act }), 'fail')).toEqual([])
}

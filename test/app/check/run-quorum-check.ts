/** Helpers for tests that run `quorum check` as a child process against the Proxmox simulator. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { type RunningSim, type SimOptions, startSim } from '../../../src/simulator/sim.ts'
import { addSoundVm, configOf, makeHealthy } from '../../features/health/healthy-cluster.ts'
import { childEnv } from '../../fixtures/child-env.ts'
import { blocksOf } from '../../fixtures/guides.ts'
import { Shell } from '../../fixtures/pveum.ts'
import { program } from '../../fixtures/test-installation.ts'

export interface WatchedSim extends RunningSim {
  /** Every request that the simulator has received, such as `GET /version`. */
  requests: string[]
}

/** Starts a simulator that records its requests and is closed when the test finishes. */
export async function startWatchedSim(options: SimOptions = {}): Promise<WatchedSim> {
  const sim = await startSim({ port: 0, seed: 1, ...options })
  onTestFinished(() => sim.close())
  const requests: string[] = []
  sim.cluster.intercept = ({ method, path }, carryOut) => {
    requests.push(`${method} ${path}`)
    return carryOut()
  }
  return Object.assign(sim, { requests })
}

/** Returns the command-line arguments for connecting to a simulated node and trusting its certificate. */
export const trusting = (sim: RunningSim, node = 0) => [sim.endpoints[node]!, '--fingerprint', sim.fingerprints[node]!]
export const asRoot = (sim: RunningSim) => ({ PVE_ROOT_PASSWORD: sim.root.password })

function makeFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-check-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

/** Runs `quorum check` with only Node on the `PATH`, and asserts that it writes nothing to its home folder. */
export async function runQuorumCheck(executable: string, args: string[], variables: Record<string, string> = {}) {
  const [home, bin] = [makeFolder(), makeFolder()]
  symlinkSync(process.execPath, join(bin, 'node'))
  const env = { ...childEnv, PATH: bin, HOME: home, LANG: 'C.UTF-8', ...variables }

  const output = await new Promise<{ code: unknown; stdout: string; stderr: string }>((resolve) => {
    execFile('node', [executable, 'check', ...args], { cwd: home, env }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    )
  })
  expect(readdirSync(home)).toEqual([])
  return output
}

export const check = (args: string[], variables?: Record<string, string>) =>
  runQuorumCheck(resolve(program, 'src/cli.js'), args, variables)

export const auditorId = 'check@pve!look'

/** Runs the guide's lines that create the auditor, and returns the secret of its token. */
export async function createAuditor(sim: WatchedSim): Promise<string> {
  const { users } = configOf(sim.cluster).access
  if (!users.has('check@pve')) {
    const shell = new Shell(sim)
    const script = blocksOf('guide/check.md').find((block) => block.startsWith('pveum'))!
    for (const line of script.trim().split('\n')) await shell.run(line)
    await shell.close()
    sim.requests.length = 0
  }
  return users.get('check@pve')!.tokens.get('look')!.secret
}

export const checkAsAuditor = async (sim: WatchedSim, ...more: string[]) =>
  check([...trusting(sim), '--token-id', auditorId, ...more], { PVE_TOKEN_SECRET: await createAuditor(sim) })

/** Takes the guide's role for backups from the auditor, which leaves a token that can only read. */
export async function hideBackups(sim: WatchedSim): Promise<void> {
  await createAuditor(sim)
  const shell = new Shell(sim)
  await shell.run('pveum acl modify / --users check@pve --roles SeeBackups --delete 1')
  await shell.close()
}

export async function startSoundCluster(): Promise<WatchedSim> {
  const sim = await startWatchedSim()
  makeHealthy(sim.cluster)
  addSoundVm(sim.cluster, 100)
  return sim
}

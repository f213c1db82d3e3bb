/**
 * Runs the acceptance test against the simulator (`quorum sim`) instead of a real cluster. The simulated cluster is
 * prepared with `quorum setup`, just as a user would prepare a real one.
 */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import type { RunningSim } from '../../src/simulator/sim.ts'
import { childEnv } from '../fixtures/child-env.ts'
import { runQuorum, type Shell, startQuorumProcess } from './packed.ts'
import { type Plan, planRun } from './plan.ts'
import { type Played, play, type Setting } from './play.ts'
import { readSite } from './site.ts'
import { Witness } from './witness.ts'

/** The connection details that `quorum sim` prints as a line of JSON once it is ready. */
type PrintedSim = Pick<RunningSim, 'endpoints' | 'fingerprints' | 'root' | 'control'>

interface Simulation {
  /** The Proxmox VE version to simulate, such as `9.2`. */
  pve: string
  join?: boolean | undefined
  drill?: string | undefined
  /** The HA shutdown policy, which decides the kind of drill. If omitted, the simulator keeps Proxmox's default. */
  shutdownPolicy?: string
  /** Called with the plan before it runs. May modify the plan. */
  review(plan: Plan): void
}

/** How many times faster than real time the simulator runs. */
const speed = 10

/** An NFS storage on the simulator's NAS. We add it in `join` runs, because fresh hosts have no shared storage. */
const nas = { storage: 'nas', type: 'nfs', server: '172.16.1.20', export: '/volume1/NASAccess', content: 'iso,images' }

export async function playSimulated(simulation: Simulation, setting: Setting): Promise<Played & { plan: Plan }> {
  const { terminal } = setting
  const shell = { cli: setting.cli, cwd: mkdtempSync(join(setting.folder, 'sim-')), variables: {} }
  const scenario = simulation.join ? 'empty' : 'cluster'
  const args = ['sim', '--port=0', `--speed=${speed}`, `--pve=${simulation.pve}`, `--scenario=${scenario}`]
  const { readyLine, stop } = await startQuorumProcess(shell, args, /^\{.*\}$/m)

  try {
    const sim: PrintedSim = JSON.parse(readyLine)
    await setUpQuorum(shell, sim, simulation.join ? sim.endpoints.slice(0, 1) : sim.endpoints)
    const site = readSite({ folder: shell.cwd }, { PVE_ROOT_PASSWORD: sim.root.password }, terminal)
    const witness = new Witness(site)
    if (simulation.join) await witness.change('POST', '/storage', new URLSearchParams(nas))
    if (simulation.shutdownPolicy) {
      const options = new URLSearchParams({ ha: `shutdown_policy=${simulation.shutdownPolicy}` })
      await witness.change('PUT', '/cluster/options', options)
    }

    const plan = await planRun(site, { ...simulation, host: sim.endpoints, fingerprint: sim.fingerprints }, terminal)
    simulation.review(plan)
    return { plan, ...(await play(plan, { ...setting, askForPower: (node) => pressPowerButton(sim, node) })) }
  } finally {
    await stop()
  }
}

export async function setUpQuorum(shell: Shell, sim: PrintedSim, endpoints: string[]): Promise<void> {
  const variables = { ...childEnv, PVE_ROOT_PASSWORD: sim.root.password }
  const answers = [`--node=${endpoints}`, `--fingerprint=${sim.fingerprints}`, '--chat=web', '--admin=admin']
  await runQuorum({ ...shell, variables }, ['setup', '--yes', ...answers])
}

export async function pressPowerButton({ control }: PrintedSim, node: string): Promise<void> {
  const headers = { 'content-type': 'application/json' }
  await fetch(`${control}/api/lab/nodes/${node}`, { method: 'POST', headers, body: JSON.stringify({ power: 'on' }) })
}

/** The version to simulate, by the real cluster's major version. */
const simulatedVersions: Record<string, string> = { 7: '7.2', 8: '8.4' }

/**
 * Repeats the steps of a real run on the simulator, using the closest version. The drill uses the simulator's second
 * node, because the first has a template on it.
 */
export function replay({ survey }: Plan, { results }: Played, setting: Setting): Promise<Played> {
  const executedSteps = results.filter(({ verdict }) => verdict !== 'skipped').map(({ name }) => name)
  const simulation: Simulation = {
    pve: simulatedVersions[Number.parseInt(survey.version, 10)] ?? '9.2',
    join: executedSteps.includes('cluster') || executedSteps.includes('join'),
    drill: executedSteps.includes('drill') ? 'pve2' : undefined,
    review(plan) {
      plan.steps = plan.steps.filter(({ name }) => name === 'cluster' || executedSteps.includes(name))
    },
  }
  if (survey.shutdownPolicy !== 'conditional') simulation.shutdownPolicy = survey.shutdownPolicy
  return playSimulated(simulation, setting)
}

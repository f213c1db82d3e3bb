/** Plays the story on `quorum sim`, which it prepares with `quorum setup` as a person would prepare a cluster. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import type { RunningSim } from '../../src/simulator/sim.ts'
import { childEnv } from '../fixtures/child-env.ts'
import { runQuorum, type Shell, startQuorumProcess } from './packed.ts'
import { type Plan, planRun } from './plan.ts'
import { type Played, play, type Setting } from './play.ts'
import { readSite } from './site.ts'
import { Witness } from './witness.ts'

type PrintedSim = Pick<RunningSim, 'endpoints' | 'fingerprints' | 'root' | 'control'>

interface Simulation {
  pve: string
  join?: boolean | undefined
  drill?: string | undefined
  /** Sees the plan before it is played, and may change it. */
  review(plan: Plan): void
}

const speed = 10

/** The NAS in the simulator's network. Bare hosts have no shared storage. */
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
    if (simulation.join) await new Witness(site).change('POST', '/storage', new URLSearchParams(nas))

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

const simulatedVersions: Record<string, string> = { 7: '7.2', 8: '8.4' }

/** Takes the steps that a run has taken, on the nearest version. The simulator's first node has a template, so the drill is on the second. */
export function replay({ survey }: Plan, { results }: Played, setting: Setting): Promise<Played> {
  const taken = results.filter(({ verdict }) => verdict !== 'skipped').map(({ name }) => name)
  const simulation: Simulation = {
    pve: simulatedVersions[Number.parseInt(survey.version, 10)] ?? '9.2',
    join: taken.includes('cluster') || taken.includes('join'),
    drill: taken.includes('drill') ? 'pve2' : undefined,
    review(plan) {
      plan.steps = plan.steps.filter(({ name }) => name === 'cluster' || taken.includes(name))
    },
  }
  return playSimulated(simulation, setting)
}

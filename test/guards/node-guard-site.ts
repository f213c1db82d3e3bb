/** Shared setup for the tests of the guard for taking a node down, which run real jobs against a simulated cluster. */
import type { SimOptions } from '../../src/simulator/sim.ts'
import { startTask } from '../../src/simulator/system/tasks.ts'
import { openSimulator, textOf } from '../features/power/shutdown/site.ts'
import { until } from '../until.ts'

export async function open(options: SimOptions = {}) {
  const simulator = await openSimulator(options, { readPower: async () => 'unknown' })
  const { harness, cluster, installation } = simulator
  const node = (number: number) => cluster.nodes[number - 1]!

  /** Starts a task as an admin would in Proxmox. It runs until the returned function is called. */
  function beginTask(number: number, type: string, id: string, logLine = ''): () => void {
    let hasEnded = false
    startTask(cluster, node(number), { type, id, user: 'root@pam' }, async (task) => {
      task.log(logLine)
      while (!hasEnded) await task.sleep(1)
    })
    return () => {
      hasEnded = true
    }
  }

  /** Confirms and approves a plan, and runs its job in the background. */
  async function carryOut(plan: { key: string }, { crashes = false } = {}) {
    const jobCount = harness.enqueued.length
    await harness.click(plan.key, 'confirm', 'admin')
    if (harness.enqueued.length === jobCount) await harness.click(plan.key, 'approve', 'second-admin')
    const job = harness.enqueued[jobCount]!

    const end = installation.runToEnd(job, { crashes })
    const waitForText = (text: string) =>
      until(async () => {
        const card = await installation.cards.get(job.card)
        return card !== undefined && textOf(card.message).includes(text)
      }, text)
    return { job, end, waitForText }
  }

  const plan = (line: string) => harness.say(line, 'admin')
  return { ...simulator, node, beginTask, plan, carryOut }
}

/** Opens the scenario `pair`, in which pve1 runs the replicated HA guests `web` (VM 100) and `dns` (CT 102). */
export async function openPair() {
  const pair = await open({ scenario: 'pair' })
  await pair.cluster.clock.advance(60)
  const { config } = pair.node(1)
  const listHaStates = () => ['vm:100', 'ct:102'].map((sid) => config.ha.resources.get(sid)!.keys.state)
  return { ...pair, config, listHaStates }
}

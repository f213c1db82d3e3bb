/**
 * Checks that a slow cluster doesn't change what the bot decides. We send each command to a fast cluster, and again
 * while every Proxmox response takes 3 seconds, and compare the outcomes.
 *
 * Each command gets its own bot, so that the slow commands wait in parallel. That is also the hardest case, because no
 * client has learned yet that the cluster is slow.
 */
import { STATS_INTERVAL_SECONDS } from '../../../src/simulator/model/stats.ts'
import type { RunningSim } from '../../../src/simulator/sim.ts'
import type { Tried } from '../../proof/scenario.ts'
import { prepareExamples } from '../fixtures/example-cluster.ts'
import { CommandHarness } from '../fixtures/harness.ts'

const slowAnswerMs = 3000

export async function compareSlowVerdicts(lines: readonly string[]): Promise<Tried> {
  const harness = await CommandHarness.open({ grant: 'setup-with-screens' })
  const { sim } = harness
  try {
    await prepareExamples(sim.cluster, harness.proxmox)
    sim.cluster.clock.setSpeed(0)
    await sim.cluster.clock.advance(STATS_INTERVAL_SECONDS + 1)

    const quick: string[] = []
    for (const line of lines) quick.push(await readVerdict(sim, line))
    sim.cluster.answerDelayMs = slowAnswerMs
    const slow = await Promise.all(lines.map((line) => readVerdict(sim, line)))

    const failures = lines.flatMap((line, i) => (slow[i] === quick[i] ? [] : `${line}: ${slow[i]}, not ${quick[i]}`))
    return { points: lines.length, failures }
  } finally {
    await harness.close()
  }
}

/**
 * Runs a command and summarizes its outcome. Field names and the row count are included, so that a missing warning or
 * table row shows up as a difference.
 */
async function readVerdict(sim: RunningSim, line: string): Promise<string> {
  const harness = new CommandHarness(sim)
  try {
    const { state, title, error, fields, table } = await harness.say(line, 'admin')
    return JSON.stringify({
      state,
      title: title.replace(/<t:[^>]*>|\d\d?:\d\d/g, 'TIME'),
      code: error?.code,
      fields: fields?.map(({ name }) => name),
      rowCount: table?.rows.length,
      workers: harness.enqueued.map(({ worker }) => worker),
      reported: harness.reported.map(String),
    })
  } finally {
    await harness.closeClients()
  }
}

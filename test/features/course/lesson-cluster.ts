/** A fixture for testing how the course checks a lesson's task, directly on a simulated cluster and without a chat. */
import { onTestFinished } from 'vitest'
import { readHistory, recordHistory } from '../../../src/app/classroom/cluster-history.ts'
import { runStartingStep } from '../../../src/app/classroom/run-step.ts'
import { startSimulation } from '../../../src/app/classroom/simulation.ts'
import type { StartingStep } from '../../../src/features/course/classroom/starting-state.ts'
import type { Student, Transcript } from '../../../src/features/course/classroom/student.ts'
import type { LessonTask } from '../../../src/features/course/lesson.ts'
import { checkGoal } from '../../../src/features/course/run-check.ts'
import { waitForStatistics } from '../../../src/features/course/starting-steps.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import { createPipedNodes } from '../../simulator/piped-nodes.ts'

/**
 * Starts a cluster in the task's initial state. `after` applies steps to it and returns what the check still finds
 * missing, or `passed`. `solution` returns the commands that the check suggests.
 */
export async function openTask(task: LessonTask, askedNodeIndex = 0) {
  const sim = await startSimulation(task.start)
  recordHistory(sim.cluster)
  const proxmox = createProxmoxWriter({
    cluster: 'practice',
    endpoints: [sim.endpoints[askedNodeIndex]!],
    nodes: createPipedNodes(sim),
    auth: { token: sim.readToken },
    tls: { ca: sim.ca },
  })
  onTestFinished(async () => {
    await proxmox.close()
    await sim.close()
  })

  const progress: Transcript = { results: {} }
  const student = {
    progress: () => progress,
    cluster: { proxmox: () => proxmox, nodes: () => sim.cluster.nodes, history: () => readHistory(sim.cluster) },
  } as unknown as Student
  const check = () => checkGoal(task, student)

  async function after(...steps: StartingStep[]) {
    for (const step of [...steps, waitForStatistics]) await runStartingStep(sim.cluster, step)
    const findings = await check()
    const unfilled = findings.find(({ says }) => /[{}]/.test(says.en + says.es))
    if (unfilled) throw new Error(`a place is not filled: ${unfilled.says.en}`)
    return [...new Set(findings.map(({ says }) => says.en))].join('\n') || 'passed'
  }
  const solution = async () => (await check()).flatMap(({ commands }) => commands)
  return { sim, progress, after, solution }
}

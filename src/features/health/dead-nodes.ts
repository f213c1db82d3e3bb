/** Reads what `adviseOnDeadNodes` needs, for the commands that report nodes which have left the cluster. */
import { adviseOnDeadNodes, type Step } from '../../cluster/ha/prediction/dead-node-step.ts'
import type { CommonPlanContext } from '../../core/command.ts'
import { type Field, optionalField } from '../../core/message.ts'
import type { OwnJob } from '../../core/work/own-work.ts'
import { isUnderWay } from '../incidents/own-acts.ts'

/** The "What to do" field and the buttons for dead nodes. Both are empty if no node needs anything. */
export interface DeadNodeAdvice {
  fields: Field[]
  steps: Step[]
}

interface AbsentNodes {
  /** The nodes that have left the cluster, without the spares. */
  names: readonly string[]
  cutOffNodes: readonly string[]
  /** The Quorum job that has taken each node down. */
  jobsByNode: ReadonlyMap<string, OwnJob>
}

/** Returns the advice for the nodes. Skips those that a running job, such as a reboot, is going to bring back. */
export async function readDeadNodeAdvice(
  { services, cluster, caller, strings }: Pick<CommonPlanContext, 'services' | 'cluster' | 'caller' | 'strings'>,
  { names, cutOffNodes, jobsByNode }: AbsentNodes,
): Promise<DeadNodeAdvice> {
  const unattended = names.filter((name) => !isUnderWay(jobsByNode.get(name)))
  if (unattended.length === 0) return { fields: [], steps: [] }

  const manualNodes = await services.powerDevices.listUnwakeableNodes(cluster, unattended)
  const deadNodes = unattended.map((name) => ({
    name,
    isCutOff: cutOffNodes.includes(name),
    needsPerson: manualNodes.includes(name),
  }))
  const { advice, steps } = adviseOnDeadNodes(deadNodes, caller.language)
  return { fields: optionalField(strings.ha.outlook.labels.action, advice), steps }
}

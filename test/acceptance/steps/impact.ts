/**
 * Checks Quorum's predictions against Proxmox's HA manager. Before the drill, `recordImpact` arranges the VMs of the
 * earlier steps and records what the `impact` command predicts for them. The drill then calls `comparePredictions`.
 *
 * | VM       | Where                  | Why                                                                       |
 * |----------|------------------------|---------------------------------------------------------------------------|
 * | `pasted` | on the drill's node    | Its group decides where it goes.                                          |
 * | `iso`    | on the drill's node    | It has no group, so the number of guests on each other node decides.      |
 * | `a2`     | on the drill's node    | Its group allows no other node, so it stays down.                         |
 * | `clone`  | on another, outside HA | Proxmox VE 9.2 counts it when it chooses a node for `iso`, and 8 doesn't. |
 */
import type { Message } from '../../../src/core/message.ts'
import { visibleText } from '../../card-text.ts'
import { readImpactOutcome } from '../../cluster/ha/impact-outcome.ts'
import { judge, requireFacts, StepFailure } from '../verdict.ts'
import { nameHaVm, waitForManager } from './ha.ts'
import { ejectLocalImage, type Prediction, readVm, runsOn, type Stage } from './stage.ts'

/** What the test saw on the cluster while the drill's node was offline. */
export interface Outage {
  wasSeen: boolean
  /** The nodes on which each VM ran. */
  nodesByVmid: Map<number, Set<string>>
  /** The HA IDs, such as `vm:100`, of the guests for which the HA manager was looking for a node. */
  sidsInRecovery: Set<string>
}

/** Returns the kind of drill that shuts the node down under the cluster's shutdown policy. */
export const chooseDrillKind = ({ shutdownPolicy }: Stage): 'migrate' | 'shutdown' =>
  shutdownPolicy === 'migrate' ? 'migrate' : 'shutdown'

export async function recordImpact(stage: Stage): Promise<void> {
  const { first, mark, home, away } = stage
  const kind = chooseDrillKind(stage)
  const [ungrouped, restricted] = [`${mark}-iso`, `${mark}-a2`]

  const names = [nameHaVm(stage), ungrouped]
  await putUnderHa(stage, ungrouped, `ha add ${ungrouped}`)
  if (kind === 'migrate') {
    stage.note('No guest stays down: under the shutdown policy "migrate", it would block the shutdown.')
  } else {
    names.push(restricted)
    await ejectLocalImage(stage, restricted)
    await putUnderHa(
      stage,
      restricted,
      `ha group create ${mark}-only nodes:${away} restricted:true guests:${restricted}`,
    )
  }
  requireFacts({ 'a VM outside HA runs on another node': runsOn(await readVm(stage, `${mark}-clone`), home) })

  const card = await first.carryOut(`impact ${away} kind:${kind}`)
  for (const name of names) stage.predictions.push(readPrediction(card, name, (await readVm(stage, name))!.vmid))
}

/** Starts a stopped VM on the drill's node, sends the `line` that adds it to HA, and waits for the HA manager. */
async function putUnderHa(stage: Stage, name: string, line: string): Promise<void> {
  const { first, away } = stage
  const isOnNode = async () => (await readVm(stage, name))?.node === away

  if (!(await isOnNode())) {
    judge(await first.carryOut(`vm migrate ${name} ${away}`), { "the VM is on the drill's node": await isOnNode() })
  }
  judge(await first.carryOut(`vm start ${name}`), { 'the VM runs': runsOn(await readVm(stage, name), away) })

  const card = await first.carryOut(line)
  const sid = `vm:${(await readVm(stage, name))?.vmid}`
  const resources = await stage.witness.listHaResources()
  judge(card, { 'HA manages the VM': resources.some((resource) => resource.sid === sid) })
  await waitForManager(stage, name, away)
}

function readPrediction(card: Message, name: string, vmid: number): Prediction {
  const predicted = readImpactOutcome(card, name) ?? ''

  const node = /^(?:restarts on|migrates live to) ([\w-]+)/.exec(predicted)?.[1]
  if (node) return { vmid, outcome: 'moves', node }
  if (/^(?:stays down|down until)/.test(predicted)) return { vmid, outcome: 'down' }
  throw new StepFailure(
    'The card of impact neither names a node for a VM nor says that it stays down.',
    visibleText(card),
  )
}

/** Fails the step unless each VM did during the outage what `impact` had predicted. */
export function comparePredictions({ predictions, note }: Pick<Stage, 'predictions' | 'note'>, outage: Outage): void {
  // If the node never went offline, the drill's own checks report that.
  if (predictions.length === 0 || !outage.wasSeen) return

  const listNodes = ({ vmid }: Prediction) => [...(outage.nodesByVmid.get(vmid) ?? [])].join(', ')
  const cameTrue = (prediction: Prediction): boolean => {
    if (prediction.outcome === 'moves') return listNodes(prediction) === prediction.node
    // A VM that wasn't seen running proves nothing by itself, because HA may not have tried to recover it yet.
    return listNodes(prediction) === '' && outage.sidsInRecovery.has(`vm:${prediction.vmid}`)
  }

  const wrong = predictions.filter((prediction) => !cameTrue(prediction))
  if (wrong.length > 0) {
    const details = wrong.map(
      (prediction) => `${JSON.stringify(prediction)} ran on: ${listNodes(prediction) || 'no node'}`,
    )
    throw new StepFailure(
      `Proxmox does not confirm ${wrong.length} of ${predictions.length} predictions of impact.`,
      details.join('\n'),
    )
  }

  const movedCount = predictions.filter(({ outcome }) => outcome === 'moves').length
  note(`As impact had predicted: ${movedCount} moved, ${predictions.length - movedCount} stayed down.`)
}

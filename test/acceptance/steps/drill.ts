/**
 * The acceptance test's failover drill. Quorum is told to shut down the node that runs the test's HA-managed VM, while
 * the test polls the cluster independently to confirm that the VM really moved and came back, and that each guest did
 * what `impact` had predicted.
 *
 * If anything interrupts the step, including Ctrl-C, we cancel the drill and wait until Quorum has restored the node.
 */
import type { Message } from '../../../src/core/message.ts'
import { pause } from '../../../src/core/pause.ts'
import { hasButton } from '../admin.ts'
import { isOwnGuest } from '../marks.ts'
import { judge, requireFacts } from '../verdict.ts'
import type { Guest, Witness } from '../witness.ts'
import { nameHaVm } from './ha.ts'
import { chooseDrillKind, comparePredictions, type Outage } from './impact.ts'
import { readVm, runsOn, type Stage } from './stage.ts'

/** Our timeout for the drill. It exceeds the two hours that Quorum waits for someone to power the node on. */
const drillMinutes = 140
const pollIntervalMs = 1000

/**
 * Lists the node's guests that this run didn't create. Includes stopped guests and templates, because they can't be
 * used while the node is off either.
 */
export async function listForeignGuests(witness: Witness, node: string, mark: string): Promise<Guest[]> {
  const guests = [...(await witness.listGuestsOn(node, 'qemu')), ...(await witness.listGuestsOn(node, 'lxc'))]
  return guests.filter((guest) => !isOwnGuest(guest, mark))
}

/** Runs the drill on the node `away`, then checks the cluster, the drill's chat card and the alerts in its thread. */
export async function runDrill(stage: Stage): Promise<void> {
  const { first, witness, home, away } = stage
  await witness.learnMembers()
  const nooutBefore = await witness.readNoout()

  const stopWatching = new AbortController()
  const watching = watchCluster(stage, stopWatching.signal)
  const { id, card, shownSteps } = await playDrill(stage).finally(() => stopWatching.abort())
  const outage = await watching

  const vm = await readVm(stage, nameHaVm(stage))
  const facts = {
    'the node went offline': outage.wasSeen,
    'the VM ran on another node meanwhile': vm !== undefined && outage.nodesByVmid.get(vm.vmid)?.has(home) === true,
    'the node is back': (await witness.readMembers()).online.includes(away),
    "Ceph's noout is as before": (await witness.readNoout()) === nooutBefore,
    'the VM is back on it': runsOn(vm, away),
  }
  comparePredictions(stage, outage)
  judge(card, facts, { 'the VM': vm?.name, 'the node that took it over': home })

  const thread = (await first.readChannel()).filter(({ threadId }) => threadId === id)
  const events = thread.map(({ message }) => message.event)
  requireFacts(
    {
      'the card says that the drill passed': card.title.includes('Drill passed'),
      'the card showed its progress': shownSteps.size > 1,
      'the channel was told of the lost node': events.some(
        (event) => event?.kind === 'node.lost' && event.node === away,
      ),
      'the channel was told of the failover': events.some(
        (event) => event?.guest === `vm:${vm?.vmid}` && event.to === home,
      ),
    },
    card,
  )
}

/** Sends `drill run` and follows it to the end. Returns the final card, its ID and the progress steps it showed. */
async function playDrill(stage: Stage) {
  const { first, witness, away, mark } = stage
  const shownSteps = new Set<number>()
  const relayedIds = new Set<string>()

  /** Calls `askForPower` once for each chat message in which Quorum asks for the node to be powered on. */
  async function relayPowerRequests(): Promise<void> {
    for (const { id, message } of await first.readChannel()) {
      if (!/please power (?:it )?on/i.test(message.title) || relayedIds.has(id)) continue
      relayedIds.add(id)
      await stage.askForPower(away)
    }
  }

  async function onLook(card: Message): Promise<void> {
    // Check again before confirming, because someone may have put a guest on the node since the run began.
    if (hasButton(card, 'confirm') || hasButton(card, 'approve')) {
      requireFacts({
        'the node has only guests of this run': (await listForeignGuests(witness, away, mark)).length === 0,
      })
    }
    if (card.progress) shownSteps.add(card.progress.step)
    await relayPowerRequests()
  }

  const id = await first.type(`drill run ${away} kind:${chooseDrillKind(stage)}`)
  try {
    return { id, shownSteps, card: await first.finish(id, { onLook, minutes: drillMinutes }) }
  } catch (error) {
    await first.uninterrupted().cancel(id, { onLook: relayPowerRequests, minutes: drillMinutes })
    throw error
  }
}

/** Polls the cluster until `signal` aborts, and returns what we saw while the drill's node was offline. */
async function watchCluster({ witness, away }: Stage, signal: AbortSignal): Promise<Outage> {
  const outage: Outage = { wasSeen: false, nodesByVmid: new Map(), sidsInRecovery: new Set() }

  async function poll(): Promise<void> {
    const { cluster, online, offline } = await witness.readMembers()
    if (!cluster?.quorate || !offline.includes(away)) return
    outage.wasSeen = true

    const vms = (await Promise.all(online.map((node) => witness.listGuestsOn(node, 'qemu')))).flat()
    for (const { vmid, node, status } of vms) {
      if (status === 'running') outage.nodesByVmid.set(vmid, new Set(outage.nodesByVmid.get(vmid)).add(node))
    }
    for (const [sid, { state }] of Object.entries(await witness.readHaServices())) {
      if (state === 'recovery') outage.sidsInRecovery.add(sid)
    }
  }

  while (!signal.aborted) {
    // Ignore errors, because requests can fail while a node is going down.
    await poll().catch(() => {})
    await pause(pollIntervalMs, signal)
  }
  return outage
}

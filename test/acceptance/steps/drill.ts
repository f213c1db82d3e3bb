/**
 * Shuts down the node of the HA guest, while the suite watches the cluster by itself. Whatever ends this step early, also
 * Ctrl-C, cancels the drill and waits until Quorum has restored the node.
 */
import type { Message } from '../../../src/core/message.ts'
import { pause } from '../../../src/core/pause.ts'
import { hasButton } from '../admin.ts'
import { isOwnGuest } from '../marks.ts'
import { judge, requireFacts } from '../verdict.ts'
import type { Guest, Witness } from '../witness.ts'
import { nameHaVm } from './ha.ts'
import { readVm, runsOn, type Stage } from './stage.ts'

/** Quorum waits two hours for somebody to power the node on. */
const drillMinutes = 140
const lookIntervalMs = 1000

/** Stopped guests and templates count too: nobody can use them while the node is off. */
export async function listForeignGuests(witness: Witness, node: string, mark: string): Promise<Guest[]> {
  const guests = [...(await witness.listGuestsOn(node, 'qemu')), ...(await witness.listGuestsOn(node, 'lxc'))]
  return guests.filter((guest) => !isOwnGuest(guest, mark))
}

export async function runDrill(stage: Stage): Promise<void> {
  const { first, witness, home, away } = stage
  await witness.learnMembers()
  const noout = await witness.readNoout()

  const ended = new AbortController()
  const watching = watchCluster(stage, ended.signal)
  const { id, card, shownSteps } = await playDrill(stage).finally(() => ended.abort())
  const seen = await watching

  const vm = await readVm(stage, nameHaVm(stage))
  const facts = {
    'the node went offline': seen.has('node-offline'),
    'the VM ran on another node meanwhile': seen.has('vm-elsewhere'),
    'the node is back': (await witness.readMembers()).online.includes(away),
    "Ceph's noout is as before": (await witness.readNoout()) === noout,
    'the VM is back on it': runsOn(vm, away),
  }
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

async function playDrill(stage: Stage) {
  const { first, witness, away, mark } = stage
  const shownSteps = new Set<number>()
  const relayedIds = new Set<string>()

  async function relayPowerRequests(): Promise<void> {
    for (const { id, message } of await first.readChannel()) {
      if (!/please power (?:it )?on/i.test(message.title) || relayedIds.has(id)) continue
      relayedIds.add(id)
      await stage.askForPower(away)
    }
  }

  async function onLook(card: Message): Promise<void> {
    // A colleague may have put a guest on the node since the run began.
    if (hasButton(card, 'confirm') || hasButton(card, 'approve')) {
      requireFacts({
        'the node has only guests of this run': (await listForeignGuests(witness, away, mark)).length === 0,
      })
    }
    if (card.progress) shownSteps.add(card.progress.step)
    await relayPowerRequests()
  }

  const id = await first.type(`drill run ${away} kind:${stage.shutdownPolicy === 'migrate' ? 'migrate' : 'shutdown'}`)
  try {
    return { id, shownSteps, card: await first.finish(id, { onLook, minutes: drillMinutes }) }
  } catch (error) {
    await first.uninterrupted().cancel(id, { onLook: relayPowerRequests, minutes: drillMinutes })
    throw error
  }
}

async function watchCluster(stage: Stage, ended: AbortSignal) {
  const { witness, home, away } = stage
  const seen = new Set<'node-offline' | 'vm-elsewhere'>()

  async function look(): Promise<void> {
    const { cluster, offline } = await witness.readMembers()
    if (!cluster?.quorate || !offline.includes(away)) return
    seen.add('node-offline')

    const vm = (await witness.listGuestsOn(home, 'qemu')).find(({ name }) => name === nameHaVm(stage))
    if (runsOn(vm, home)) seen.add('vm-elsewhere')
  }

  while (!ended.aborted) {
    // A read may fail while a node goes down. It then proves nothing.
    await look().catch(() => {})
    await pause(lookIntervalMs, ended)
  }
  return seen
}

/**
 * The worker for `node rescue`, which moves guests from a dead node to another node when HA won't recover them.
 *
 * A guest belongs to the node whose folder in the shared `/etc/pve` contains its configuration file. Proxmox has no API
 * for moving that file, so the job posts shell commands for a user to run, and waits. It then checks which guests can
 * start on the target. It doesn't start any, because Proxmox no longer knows which ones were running.
 *
 * The job makes no changes itself. After a crash, it shows the commands again in the same message, and includes the
 * guests that have arrived in the meantime.
 */
import { z } from 'zod'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { sidOf } from '../../src/cluster/guests/ha-state.ts'
import { findStartBlockers } from '../../src/cluster/guests/start-blockers.ts'
import { readStartFacts } from '../../src/cluster/guests/start-facts.ts'
import { moveConfigLine } from '../../src/cluster/guests/stranded/stranded.ts'
import { askToPaste } from '../../src/cluster/hosts/paste.ts'
import { pastePolling, refuseIfPowered, warnOfUnreadBmcs } from '../../src/cluster/nodes/membership/dead-nodes.ts'
import { listRemainingNodes } from '../../src/core/evidence/node-liveness.ts'
import { commandButton } from '../../src/core/message.ts'
import { requestEach } from '../../src/core/parallel.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { ProxmoxPort } from '../../src/core/ports.ts'
import { defineWorker, type Outcome, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { text } from './node-rescue.text.ts'

const maxButtonCount = 4
/** How long to wait for HA to release the guests. Its manager runs every 10 s, unless HA is disarmed. */
const haRoundsTimeoutMs = 30_000

const RescuePayload = z.object({
  node: z.string(),
  target: z.string(),
  guests: z.array(z.object({ vmid: z.int(), kind: z.enum(['qemu', 'lxc']) })),
})

type Context = RunContext<z.output<typeof RescuePayload>, typeof text.en>
type StrandedGuest = Context['payload']['guests'][number]

export default defineWorker({
  payload: RescuePayload,
  // The user has to run the `mv` commands.
  needsPerson: true,
  permissions: [readPermissions.cluster, readPermissions.storages],
  interruptible: true,
  locks: ({ guests }) => guests.map(({ vmid }) => `guest:${vmid}`),
  text,
  steps: ['check', 'wait', 'verify'],
  async run(context) {
    const { payload, powerDevices, step, userError } = context
    const { node, target } = payload

    const unreadNodes = await step.run('check', async () => {
      await waitUntilHaReleases(context)
      // Throws if the node's BMC reports that it's on, and returns the node if its BMC couldn't be read.
      return refuseIfPowered(powerDevices, [node])
    })

    const arrived = await step.run('wait', () => askToMoveGuests(context, unreadNodes))
    if (arrived.length === 0) throw userError('not-rescued', { node, target })

    return step.verify('verify', () => describeArrivedGuests(context, arrived))
  },
  /** After a failure or cancellation, lists the guests that were moved anyway and how to start them. */
  async leftovers({ payload: { node, guests }, proxmox, translate }) {
    const listed = (await proxmox.resources({ avoid: [node] })).guests
    const current = listed.filter((guest) => guests.some(({ vmid }) => vmid === guest.vmid))
    const moved = current.filter((guest) => guest.node !== node)
    // If every guest is still on the dead node, the pasted commands had no effect, so the card needn't list that step.
    if (moved.length === 0) return current.length === guests.length ? [{ undone: 'paste' }] : []

    const ignoredSids = await readIgnoredSids(proxmox)
    return moved.map((guest) => {
      const movedLine = translate('moved', { guest: guestTitle(guest), target: guest.node })
      if (guest.template) return movedLine

      const { text, line } = chooseStartCommand(guest, ignoredSids)
      return `${movedLine} ${translate(text, { line })}`
    })
  },
})

/**
 * Waits until HA's manager no longer tracks the guests. When HA is told to ignore a guest, the manager keeps it until
 * its next round. If the guest moved before that, it would stay frozen in the manager's state.
 */
async function waitUntilHaReleases({ payload: { node, guests }, proxmox, pollUntil }: Context): Promise<void> {
  const hasHaReleasedGuests = async (): Promise<true | undefined> => {
    const { services } = await proxmox.managerStatus({ avoid: [node] })
    return guests.every((guest) => !(sidOf(guest) in services)) || undefined
  }
  await pollUntil(hasHaReleasedGuests, { intervalMs: 1000, timeoutMs: haRoundsTimeoutMs })
}

/** Posts the commands that move the guests, waits, and returns the guests that have arrived on the target. */
async function askToMoveGuests(context: Context, unreadNodes: string[]): Promise<StrandedGuest[]> {
  const { payload, proxmox, job, pollUntil, userError } = context
  const { node, target, guests } = payload

  // Each poll updates `moved`, so that after a timeout we still know which guests did arrive.
  let moved: StrandedGuest[] = []
  const haveAllMoved = async (): Promise<true | undefined> => {
    const current = await proxmox.resources({ avoid: [node] })
    moved = guests.filter(({ vmid }) => current.guests.some((guest) => guest.vmid === vmid && guest.node === target))
    if (moved.length === guests.length) return true
    if (listRemainingNodes(current.nodes).includes(node)) throw userError('node-returned', { node })
    return undefined
  }

  const request = {
    node: target,
    lines: guests.map((guest) => moveConfigLine(guest, node, target)),
    timeoutMs: pastePolling.timeoutMs,
    warnings: warnOfUnreadBmcs(unreadNodes, job.language),
  }
  await askToPaste(context, request, () => pollUntil(haveAllMoved, pastePolling))
  return moved
}

/** Checks which of the guests can start on the target, and offers the commands to start them. */
async function describeArrivedGuests(
  context: Context,
  arrived: StrandedGuest[],
): Promise<OutcomeWith<'node' | 'target' | 'movedCount' | 'count'>> {
  const { payload, proxmox, translate, signal } = context
  const { node, target, guests } = payload

  const configuredGuests = await requestEach(arrived, async (guest) => ({
    guest,
    config: await proxmox.guestConfig({ ...guest, node: target }),
  }))
  const configs = configuredGuests.map(({ config }) => config)
  const facts = await readStartFacts(proxmox, configs, signal)
  const ignoredSids = await readIgnoredSids(proxmox)

  const card: Required<Pick<Outcome, 'fields' | 'warnings' | 'actions'>> = { fields: [], warnings: [], actions: [] }
  for (const { guest, config } of configuredGuests) {
    const name = config.name ?? config.hostname ?? String(guest.vmid)
    const title = guestTitle({ ...guest, name })
    // Pass the dead node as the guest's node, because `findStartBlockers` skips the node that the guest is on.
    const blockers = findStartBlockers({ ...guest, node }, config, facts, [target])
    const blockingKeys = blockers
      .filter(({ code }) => code !== 'ha-template')
      .map(({ values }) => values.key)
      .join(', ')

    // Each guest is either unable to start on the target, a template (the only other blocker), or ready to start.
    if (blockingKeys !== '') {
      card.warnings.push(
        translate('blocked', {
          guest: title,
          target,
          keys: blockingKeys,
          line: moveConfigLine(guest, target, node),
        }),
      )
    } else if (blockers.length > 0) {
      card.fields.push({ name: title, value: translate('template') })
    } else {
      const { text, line } = chooseStartCommand(guest, ignoredSids)
      card.fields.push({ name: title, value: translate(text, { line }) })
      if (card.actions.length < maxButtonCount) card.actions.push(commandButton(line, translate('start', { name })))
    }
  }

  const leftVmids = guests.map(({ vmid }) => vmid).filter((vmid) => !arrived.some((guest) => guest.vmid === vmid))
  if (leftVmids.length > 0) card.warnings.push(translate('left', { node, vmids: leftVmids.join(', ') }))
  return {
    ...card,
    values: { node, target, movedCount: arrived.length, count: guests.length },
  }
}

async function readIgnoredSids(proxmox: ProxmoxPort): Promise<string[]> {
  return (await proxmox.haResources()).filter(({ state }) => state === 'ignored').map(({ sid }) => sid)
}

/** Returns the command that starts the guest, and the key of its text. A guest that HA ignores is handed back to HA. */
function chooseStartCommand(
  guest: { vmid: number; kind: 'qemu' | 'lxc' },
  ignoredSids: readonly string[],
): { text: 'ready' | 'readyForHa'; line: string } {
  if (ignoredSids.includes(sidOf(guest))) return { text: 'readyForHa', line: `ha set ${guest.vmid} state:started` }
  return { text: 'ready', line: `${guest.kind === 'qemu' ? 'vm' : 'ct'} start ${guest.vmid}` }
}

/**
 * The `cluster start` command, which undoes `cluster shutdown`.
 *
 * A shutdown leaves a record of the nodes and guests that were running, the Ceph flags it set, and what it changed in
 * HA. We plan from that record, so no node has to respond while the cluster is still off.
 * workers/cluster/cluster-start.ts then powers on the nodes, waits for quorum and restores the rest.
 *
 * Without a record we don't know what was running, so we change nothing and only offer buttons to power on nodes. A
 * start that is scheduled for later is accepted anyway, because the shutdown may not have run yet.
 */
import { z } from 'zod'
import { groupByStartOrder } from '../../src/cluster/guests/config/startup.ts'
import { joinGuestNames } from '../../src/cluster/guests/selection.ts'
import { hasPowerDevice, refuseAmbiguousDevice } from '../../src/cluster/nodes/power-device.ts'
import {
  answer,
  defineCommand,
  type Explanation,
  type Plan,
  type PlanContext,
  planJob,
  transientWarning,
} from '../../src/core/command.ts'
import { listAbsentNodes, listUpNodes } from '../../src/core/evidence/node-liveness.ts'
import { commandButton, type Field, optionalField } from '../../src/core/message.ts'
import { observe } from '../../src/core/observed.ts'
import { noNode } from '../../src/core/order.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { describeUpsSource } from '../../src/features/power/nut/texts.ts'
import type { ShutdownRecord } from '../../src/features/power/shutdown-record.ts'
import { waitForOthersMinutes } from '../../src/features/power/start/nodes.ts'
import { Unreachable } from '../../src/proxmox/errors/errors.ts'
import clusterStart from '../../workers/cluster/cluster-start.ts'
import { examples, phrases, text } from './start.text.ts'

const maxWakeButtons = 3
/** How many guests get their own shell command in `--explain`. */
const maxExplainedGuests = 10

type Context = PlanContext<object, typeof text.en>

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: { changes: ['power', 'guests-on:*'] },
  waitsForCommands: { only: ['cluster shutdown'] },
  permissions: [readPermissions.cluster, readPermissions.nodes],
  workers: [clusterStart],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan(context) {
    const { cluster, services, translate, isForLater } = context
    const job = clusterStart.job({ orderedBy: 'person' })
    // With `noNode`, the job is timestamped with Quorum's clock, because every node may be off.
    const plan = { title: translate('title', { cluster }), running: translate('running', { cluster }), node: noNode }
    // A scheduled job names the limit from the start. It would otherwise ask about this new warning when it is due.
    const limit = translate('limit', { minutes: waitForOthersMinutes })

    const record = await services.power.readShutdown(cluster)
    // There is nothing to undo if no shutdown is recorded, or if the cluster has already been started since.
    if (!record || record.phase === 'started') {
      if (!isForLater) return answerWithoutRecord(context)

      const explain = { shell: ['pvecm status'], clicks: [translate('clickPower'), translate('clickGuests')] }
      return planJob(job, { ...plan, fields: [], warnings: [translate('later'), limit], explain })
    }

    await refuseAmbiguousDevices(record, context)

    const warnings = [transientWarning(limit)]
    const ups = await services.power.readUps(cluster)
    if (ups.state === 'read' && ups.source === 'battery') warnings.push(describeUpsSource(ups, context.caller.language))

    return planJob(job, {
      ...plan,
      fields: describeRecord(record, context),
      warnings,
      explain: explainRecord(record, context),
    })
  },
})

/**
 * Throws if a node that we shut down would need a power device whose entry in quorum.yaml might belong to another
 * cluster. Nodes that are already online are skipped, since they don't need their device.
 */
async function refuseAmbiguousDevices(
  { nodes }: ShutdownRecord,
  { proxmox, services: { powerDevices }, signal }: Context,
): Promise<void> {
  const ambiguousNodes = nodes.filter(
    ({ name, commandedAtMs }) => commandedAtMs !== undefined && powerDevices.powerControl(name).ambiguity,
  )
  if (ambiguousNodes.length === 0) return

  const status = await observe(proxmox.clusterStatus({ signal, wait: 'probe' }))
  for (const { name } of ambiguousNodes) {
    const isSeenUp = status.isKnown && listUpNodes(status.value.members).includes(name)
    if (!isSeenUp) refuseAmbiguousDevice(powerDevices.powerControl(name))
  }
}

/** Builds the fields that show how each node will be powered on, and the order in which the guests will start. */
function describeRecord({ nodes, guests }: ShutdownRecord, { translate, strings, services }: Context): Field[] {
  // `commandedAtMs` is only set on the nodes that Quorum shut down.
  const shutDownNodes = nodes.filter(({ commandedAtMs }) => commandedAtMs !== undefined)
  const nodeLabels = shutDownNodes.map(
    ({ name }) => `${name} (${translate(`by-${services.powerDevices.powerControl(name).restore}`)})`,
  )
  const guestNames = joinGuestNames(groupByStartOrder(guests).flat(), strings)

  return [
    ...optionalField(translate('nodes'), nodeLabels.join(', ')),
    ...optionalField(translate('guests'), guestNames),
  ]
}

/** Builds the shell commands and web interface clicks that would undo the shutdown by hand, for `--explain`. */
function explainRecord(
  { guests, cephFlags, haChange, ignoredSids = [] }: ShutdownRecord,
  { translate }: Context,
): Explanation {
  const shell = ['pvecm status', ...cephFlags.map((flag) => `ceph osd unset ${flag}`)]
  for (const { kind, vmid, node } of groupByStartOrder(guests).flat().slice(0, maxExplainedGuests)) {
    shell.push(`pvesh create /nodes/${node}/${kind}/${vmid}/status/start`)
  }
  if (guests.length > maxExplainedGuests) shell.push('# …')
  shell.push(...ignoredSids.slice(0, maxExplainedGuests).map((sid) => `ha-manager set ${sid} --state started`))
  if (ignoredSids.length > maxExplainedGuests) shell.push('# …')
  if (haChange === 'disarmed') shell.push('ha-manager crm-command arm-ha')

  const clicks = [translate('clickPower')]
  if (cephFlags.length > 0) clicks.push(translate('clickFlags'))
  clicks.push(translate('clickGuests'))
  if (ignoredSids.length > 0) clicks.push(translate('clickStates'))
  if (haChange === 'disarmed') clicks.push(translate('clickHa'))
  return { shell, clicks }
}

/**
 * Builds the reply for when there is no shutdown to undo. It either says that all nodes are online, or offers
 * `node wake` buttons for the nodes that we can power on.
 */
async function answerWithoutRecord({
  proxmox,
  cluster,
  translate,
  signal,
  services: { powerDevices },
}: Context): Promise<Plan> {
  const statusButton = commandButton('status', translate('status'))
  const offerToWake = (nodes: string[], text: string): Plan => {
    const wakeButtons = nodes
      .slice(0, maxWakeButtons)
      .map((node) => commandButton(`node wake ${node}`, translate('wakeButton', { node })))
    return answer({
      title: translate('unknownBefore', { cluster }),
      state: 'warning',
      text,
      actions: [...wakeButtons, statusButton],
    })
  }

  const status = await proxmox.clusterStatus({ signal, wait: 'probe' }).catch((error: unknown) => {
    if (error instanceof Unreachable) return undefined
    throw error
  })
  // No node responds, so take the node names from the configured power devices.
  if (!status) {
    const nodesWithDevice = powerDevices
      .listPowerEntries()
      .filter((node) => hasPowerDevice(powerDevices.powerControl(node)))
    return offerToWake(
      nodesWithDevice,
      translate(nodesWithDevice.length > 0 ? 'allOffWithDevices' : 'allOff', { nodes: nodesWithDevice.join(', ') }),
    )
  }

  const offline = listAbsentNodes(status.members)
  if (offline.length === 0) {
    return answer({ title: translate('isUp', { cluster }), text: translate('isUpText'), actions: [statusButton] })
  }

  const unwakeable = await powerDevices.listUnwakeableNodes(cluster, offline)
  const wakeable = offline.filter((node) => !unwakeable.includes(node))
  return offerToWake(wakeable, translate('someOff', { nodes: offline.join(', ') }))
}

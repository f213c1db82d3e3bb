/**
 * The `node status` command, which shows one node's state, load, version, storages and guests. Without a node, it runs
 * `node list` instead.
 *
 * We query the node itself, because the cluster keeps showing a failed node's last report for a while. If the node
 * doesn't respond, we show a short message with next steps. If it does, the message is only green if the cluster has
 * quorum, no guest is in trouble, all storages are available, and there are no warnings, such as about a drain or HA.
 */
import { z } from 'zod'
import { guestStateCell } from '../../src/cluster/guests/describe-guest.ts'
import { describeUnread } from '../../src/cluster/guests/prediction.ts'
import { isTroubled, withLiveStatus } from '../../src/cluster/guests/troubles.ts'
import { listHaFaults } from '../../src/cluster/ha/describe-protection.ts'
import { describeQuorum } from '../../src/cluster/ha/prediction/outlook.ts'
import { describeQdevice } from '../../src/cluster/hosts/describe-qdevice.ts'
import { computeQuorum } from '../../src/cluster/hosts/quorum.ts'
import { readSpareNodes } from '../../src/cluster/hosts/spare-nodes.ts'
import { readVoters } from '../../src/cluster/hosts/voters.ts'
import { describeBoot } from '../../src/cluster/nodes/boot.ts'
import { readBootingNodes, withoutAwaitedLrms } from '../../src/cluster/nodes/booting-nodes.ts'
import { describeNodeState, spareNodeCard } from '../../src/cluster/nodes/describe-node.ts'
import { asDetail, cellToField, percentOf, usageCell } from '../../src/core/cards/marks.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { isWorking } from '../../src/core/evidence/guest-condition.ts'
import { type HaVerdict, judgeHa } from '../../src/core/evidence/ha-protection.ts'
import { hasLeftCluster, hasStatistics, listAbsentNodes } from '../../src/core/evidence/node-liveness.ts'
import { hasSecondNode } from '../../src/core/evidence/second-node.ts'
import { findAnyNode, readFromNodes, readResources } from '../../src/core/guests/find.ts'
import { createTranslate, interpolate, type Translate } from '../../src/core/language.ts'
import { commandButton, type Field } from '../../src/core/message.ts'
import { mapObserved, type Observed, observe, unobserved } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Strings } from '../../src/core/ports.ts'
import { tableOf } from '../../src/core/table.ts'
import { formatDuration } from '../../src/core/time.ts'
import { arg, formatSize } from '../../src/core/values/args.ts'
import type { Guest, HaEntry, Node, StorageOnNode } from '../../src/proxmox/port.ts'
import list from './list.ts'
import { examples, phrases, text } from './status.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
  args: z.object({ node: arg.node().optional() }),
  positionals: ['node'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, services, caller, signal } = context
    if (args.node === undefined) {
      return list.plan({ ...context, translate: createTranslate(list.text[caller.language].strings) })
    }

    const [resources, voters, haEntries, drains, spares] = await Promise.all([
      readResources(proxmox, signal),
      readVoters(proxmox, { signal }),
      observe(proxmox.haStatus({ signal })),
      services.drains.list(cluster),
      readSpareNodes(context),
    ])

    const listedNode = findAnyNode(resources.nodes, args.node, cluster)
    const node = listedNode.name
    const isOffline = hasLeftCluster(listedNode)
    const listedGuests = resources.guests.filter((guest) => guest.node === node && !guest.template)
    // Query the node's status and its guests in parallel. We only wait for the guests if the node responds.
    const liveStatesRequest = readFromNodes(proxmox, isOffline ? [] : listedGuests)
    const hostStatus = isOffline
      ? unobserved('offline')
      : await observe(proxmox.hostStatus(node, { signal, wait: 'probe' }))

    const liveStates: Awaited<typeof liveStatesRequest> = hostStatus.isKnown ? await liveStatesRequest : new Map()
    const guests = listedGuests.map((guest) => withLiveStatus(guest, liveStates.get(guest.vmid)))

    const boots = await readBootingNodes(proxmox, [listedNode])
    const boot = boots.get(node)
    const bootText = boot && describeBoot(node, boot, caller.language)
    const formatTitle = (status: Node['status']): string => {
      const state = boot ? translate('booting') : describeNodeState({ ...listedNode, status }, drains, strings)
      return translate('title', { node, state })
    }

    const isInCluster = hasSecondNode(voters.members)
    const quorumFields = isInCluster
      ? [{ name: translate('quorum'), value: describeQuorum(computeQuorum(voters), strings) }]
      : []

    // The node is offline or didn't return its status.
    if (!hostStatus.isKnown) {
      const { reason } = hostStatus
      // After a timeout, an error response or a missing privilege, the node may well be running, so report that reason.
      const mayBeUp = reason.isTimeout || reason.kind === 'error' || reason.kind === 'privilege'
      const needsPerson = isOffline && (await services.powerDevices.listUnwakeableNodes(cluster, [node])).includes(node)
      const isCutOff = isOffline && (await proxmox.cutOffNodes([node], { signal })).includes(node)
      const { text, buttons } = adviseOnUnreachableNode({ node, needsPerson, isCutOff }, translate, strings)

      const card: Answer = {
        title: isCutOff
          ? translate('title', { node, state: strings.hosts.cutOffState })
          : formatTitle(isOffline ? 'offline' : 'unknown'),
        state: 'warning',
        text: bootText ?? (mayBeUp ? describeUnread(reason, strings) : text),
        fields: quorumFields,
        actions: isOffline ? buttons : [],
      }
      // A spare node is deliberately switched off, so don't report it as a failure.
      if (spares.includes(node))
        return answer({
          ...spareNodeCard(node, strings),
          fields: quorumFields,
          // Only offer the first button, "Power on".
          actions: needsPerson ? [] : buttons.slice(0, 1),
        })
      return answer(addGuestTable(card, guests, strings))
    }

    // The node responded. Collect the warnings and build the full message.
    const host = hostStatus.value
    const warnings: string[] = bootText ? [bootText] : []
    if (drains.some((drain) => drain.node === node)) warnings.push(interpolate(strings.hosts.drained, { node }))
    const isInMaintenance =
      haEntries.isKnown &&
      haEntries.value.some(({ id, status }) => id === `lrm:${node}` && status.includes('maintenance mode'))
    if (isInMaintenance) warnings.push(translate('maintenance'))
    const qdeviceNote = describeQdevice(voters.qdevice, caller.language)
    if (qdeviceNote?.state === 'warning') warnings.push(qdeviceNote.text)

    // Proxmox reports a booting node's HA agent (LRM) as dead until it has started, so ignore it in that case.
    const relevantHaEntries = mapObserved(haEntries, (entries) => withoutAwaitedLrms(entries, boots))
    const ha = judgeHaOn(node, relevantHaEntries, resources.nodes)
    warnings.push(...listHaFaults(ha, caller.language).map(({ text }) => text))
    const unprotectedCount = [...ha.guests.values()].filter(({ verdict }) => verdict === 'unprotected').length
    if (unprotectedCount > 0) warnings.push(translate('unprotected', { count: unprotectedCount }))

    const storages = resources.storages.filter((storage) => storage.node === node)
    const storageLines = storages.map((storage) => describeStorage(storage, strings))
    const areGuestsFine = guests.every((guest) => guest.status !== 'unknown' && !isTroubled(guest))
    const isHealthy =
      voters.quorate &&
      !voters.unread &&
      areGuestsFine &&
      warnings.length === 0 &&
      storages.every(({ status }) => status === 'available')

    const runningCount = guests.filter(isWorking).length
    const areGuestsKnown = guests.length > 0 && guests.every(({ vmid }) => liveStates.has(vmid))
    const title = formatTitle('online')

    const card: Answer = {
      title: areGuestsKnown ? translate('withGuests', { title, running: runningCount, count: guests.length }) : title,
      state: isHealthy ? 'ok' : 'warning',
      fields: [
        ...warnings.map((value) => ({ name: strings.common.warning, value })),
        ...quorumFields,
        ...describeLoad(listedNode, strings),
        asDetail({ name: strings.labels.uptime, value: formatDuration(host.uptime) }),
        asDetail({ name: translate('version'), value: `Proxmox VE ${host.version}, Linux ${host.kernel}` }),
        { name: strings.labels.storage, value: storageLines.join('\n') || strings.common.none },
      ],
    }
    return answer(addGuestTable(card, guests, strings))
  },
})

/** Evaluates HA for one node, leaving out the HA agents (`lrms`) and guests of other nodes. */
function judgeHaOn(node: string, entries: Observed<HaEntry[]>, nodes: readonly Node[]): HaVerdict {
  if (!entries.isKnown) return { ...judgeHa([]), manager: { verdict: 'unknown', reason: entries.reason } }

  const { manager, lrms, guests, clockOffsets } = judgeHa(entries.value, listAbsentNodes(nodes))
  const sids = new Set(entries.value.filter((entry) => entry.node === node).map(({ sid }) => sid))
  return {
    manager,
    lrms: new Map([...lrms].filter(([name]) => name === node)),
    guests: new Map([...guests].filter(([sid]) => sids.has(sid))),
    clockOffsets: new Map([...clockOffsets].filter(([name]) => name === node)),
  }
}

/**
 * Returns the advice and buttons for a node that we can't reach.
 * @param needsPerson set if Quorum has no known way to power the node on
 */
function adviseOnUnreachableNode(
  { node, needsPerson, isCutOff }: { node: string; needsPerson: boolean; isCutOff: boolean },
  translate: Translate<typeof text.en.strings>,
  strings: Strings,
) {
  const { cutOff, reconnect } = strings.ha.outlook
  if (isCutOff) return { text: `${interpolate(cutOff, { node })} ${interpolate(reconnect, { node })}`, buttons: [] }

  const recoverButton = commandButton(`node recover ${node}`, translate('recover'))
  if (needsPerson) {
    return {
      text: `${translate('silent')} ${interpolate(strings.ha.outlook.powerOnByHand, { node })}`,
      buttons: [recoverButton],
    }
  }

  const wakeButton = commandButton(`node wake ${node}`, translate('wake', { node }))
  return { text: translate('silent'), buttons: [wakeButton, recoverButton] }
}

function addGuestTable(card: Answer, guests: readonly Guest[], strings: Strings): Answer {
  if (guests.length === 0) return card

  const { labels } = strings
  const rows = guests.map((guest) => [guest.name, guestStateCell(guest, strings), String(guest.vmid)])
  return { ...card, table: tableOf([labels.name, labels.status, 'VMID'], rows) }
}

function describeLoad(node: Node, { labels, common }: Strings): Field[] {
  if (!hasStatistics(node)) return [labels.cpu, labels.memory].map((name) => ({ name, value: common.unknown }))

  const percent = percentOf(node.cpu, 1)
  return [
    { name: labels.cpu, value: `${percent} % (${node.cpus} CPU)`, percent },
    cellToField(labels.memory, usageCell(node.memory, node.maxMemory)),
  ]
}

function describeStorage({ storage, status, used = 0, total = 0 }: StorageOnNode, strings: Strings): string {
  if (status !== 'available') return `${storage}: ${strings.common.unknown}`
  return total === 0 ? storage : `${storage}: ${formatSize(used)} / ${formatSize(total)}`
}

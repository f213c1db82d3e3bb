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
import { toStepButtons } from '../../src/cluster/ha/prediction/dead-node-step.ts'
import { describeQuorum } from '../../src/cluster/ha/prediction/outlook.ts'
import { describeQdevice } from '../../src/cluster/hosts/describe-qdevice.ts'
import { computeQuorum } from '../../src/cluster/hosts/quorum.ts'
import { readSpareNodes } from '../../src/cluster/hosts/spare-nodes.ts'
import { readVoters } from '../../src/cluster/hosts/voters.ts'
import { describeBoot } from '../../src/cluster/nodes/boot.ts'
import { readBootingNodes, withoutAwaitedLrms } from '../../src/cluster/nodes/booting-nodes.ts'
import { describeNodeState, spareNodeCard } from '../../src/cluster/nodes/describe-node.ts'
import { asDetail, cellToField, percentOf, usageCell } from '../../src/core/cards/marks.ts'
import { joinFirstNames } from '../../src/core/cards/name-list.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { isWorking } from '../../src/core/evidence/guest-condition.ts'
import { type HaVerdict, judgeHa } from '../../src/core/evidence/ha-protection.ts'
import { hasLeftCluster, hasStatistics, listAbsentNodes } from '../../src/core/evidence/node-liveness.ts'
import { hasSecondNode } from '../../src/core/evidence/second-node.ts'
import { findAnyNode, readFromNodes, readResources } from '../../src/core/guests/find.ts'
import { createTranslate, interpolate } from '../../src/core/language.ts'
import { type Field, optionalField } from '../../src/core/message.ts'
import { mapObserved, type Observed, observe, unobserved } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Strings } from '../../src/core/ports.ts'
import { tableOf } from '../../src/core/table.ts'
import { formatDuration } from '../../src/core/time.ts'
import { arg, formatSize } from '../../src/core/values/args.ts'
import { readDeadNodeAdvice } from '../../src/features/health/dead-nodes.ts'
import { listNodeActFields, readOwnActs } from '../../src/features/incidents/own-acts.ts'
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
      const absentNodes = isOffline ? [node] : []
      const [cutOffNodes, jobs] = await Promise.all([
        proxmox.cutOffNodes(absentNodes, { signal }),
        readOwnActs(context, { offlineNodes: absentNodes, sids: [], incidents: [] }),
      ])
      const isCutOff = cutOffNodes.includes(node)
      const advice = await readDeadNodeAdvice(context, { names: absentNodes, cutOffNodes, jobsByNode: jobs.byNode })
      // A spare node is deliberately switched off, so don't report it as a failure, and only offer to power it on.
      if (spares.includes(node)) {
        const wakeSteps = advice.steps.filter(({ line }) => line.startsWith('node wake '))
        return answer({ ...spareNodeCard(node, strings), fields: quorumFields, actions: toStepButtons(wakeSteps) })
      }

      const silence = isCutOff ? interpolate(strings.ha.outlook.cutOff, { node }) : translate('silent')
      // The state of each guest is unknown, so a table would only repeat that.
      const guestNames = guests.map(({ name, vmid }) => name || String(vmid))
      return answer({
        title: isCutOff
          ? translate('title', { node, state: strings.hosts.cutOffState })
          : formatTitle(isOffline ? 'offline' : 'unknown'),
        state: 'warning',
        text: bootText ?? (mayBeUp ? describeUnread(reason, strings) : silence),
        fields: [
          ...optionalField(strings.labels.guests, joinFirstNames(guestNames, caller.language)),
          ...quorumFields,
          ...listNodeActFields(jobs, caller.language),
          ...advice.fields,
        ],
        actions: toStepButtons(advice.steps),
      })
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

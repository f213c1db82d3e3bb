/**
 * The `cluster shutdown` command, which shuts down all guests and nodes so that `cluster start` can bring them back as
 * they were.
 *
 * Shutting the nodes down one by one isn't enough: HA would restart their guests on the remaining nodes, a node with HA
 * guests resets itself when it loses quorum, and Ceph would start rebuilding data. So
 * workers/cluster/cluster-shutdown.ts first takes the guests out of HA's control, stops them and sets Ceph's flags, and
 * records each change for `cluster start`. This file checks the cluster and describes those steps to the user.
 *
 * Without quorum we reject the command, unless the UPS is on battery (however much charge is left).
 */
import { z } from 'zod'
import { readCeph } from '../../src/cluster/ceph/read.ts'
import { refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import { locateBot } from '../../src/cluster/hosts/own-place.ts'
import { previewClusterShutdown } from '../../src/cluster/nodes/guard/preview.ts'
import { describeTaskWait, isFreeOfTasks, nameTasks } from '../../src/cluster/nodes/guard/running-tasks.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { defineCommand, type Explanation, planJob } from '../../src/core/command.ts'
import { isSwitchedOff } from '../../src/core/evidence/guest-condition.ts'
import { listAbsentNodes, listRemainingNodes, pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { readResources } from '../../src/core/guests/find.ts'
import { interpolate } from '../../src/core/language.ts'
import type { Field } from '../../src/core/message.ts'
import { bestEffort } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { formatDuration } from '../../src/core/time.ts'
import { tryWithin } from '../../src/core/time-limit.ts'
import type { UpsReading } from '../../src/features/power/power.ts'
import { findForceAfterSeconds, isPowerEnding, nodeReserveSeconds } from '../../src/features/power/shutdown/battery.ts'
import { shutdownFlags } from '../../src/features/power/shutdown/ceph-flags.ts'
import { describeOwnShutdown } from '../../src/features/power/shutdown/own-place.ts'
import type { TranslateInPlan } from '../../src/features/power/shutdown/plan-texts.ts'
import {
  classifyHaForShutdown,
  type HaCase,
  refuseHarmfulDisarm,
} from '../../src/features/power/shutdown/release-ha.ts'
import { isStillOwed } from '../../src/features/power/shutdown/remember.ts'
import { shutdownTexts } from '../../src/features/power/shutdown/texts.ts'
import type { MeasuredShutdown } from '../../src/features/power/shutdown-record.ts'
import clusterShutdown from '../../workers/cluster/cluster-shutdown.ts'
import { examples, phrases, text } from './shutdown.text.ts'

const upsTimeoutMs = 2000
/** How many HA resources get their own shell command in `--explain`. */
const maxExplainedResources = 10

export default defineCommand({
  role: 'admin',
  risk: 'destroys',
  subjects: { changes: ['power'] },
  // A shutdown may be urgent, so it doesn't wait for these commands to finish.
  waitsForCommands: { allBut: ['cluster start', 'cluster shutdown', 'blueprint apply', 'drill run'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
  workers: [clusterShutdown],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ proxmox, cluster, services, caller, translate, signal }) {
    const { power, powerDevices } = services
    const labels = shutdownTexts[caller.language].strings
    const [resources, entries, options, ceph, ups, record, status, tasks] = await Promise.all([
      readResources(proxmox, signal),
      proxmox.haStatus({ signal }),
      proxmox.clusterOptions({ signal }),
      readCeph(proxmox, { signal }),
      tryWithin(upsTimeoutMs, () => power.readUps(cluster)),
      power.readShutdown(cluster),
      bestEffort(proxmox.clusterStatus({ signal }), 'without addresses only quorum.yaml says where Quorum runs'),
      previewClusterShutdown(proxmox, { signal }),
    ])

    if (!isPowerEnding(ups)) refuseWithoutQuorum({ entries }, cluster)
    const lacksQuorum = entries.some(({ quorate }) => quorate === false)
    // Work out how the shutdown has to handle HA (`ha` is a case such as `unused` or `armed`), and reject the command
    // if HA was disarmed in a way that would harm guests or nodes.
    const ha = classifyHaForShutdown(entries, options.shutdownPolicy)

    // HA can't be changed without quorum, so in that case there is nothing to check or show.
    const haFields: Field[] = []
    if (!lacksQuorum) {
      refuseHarmfulDisarm(ha)
      if (ha !== 'unused') haFields.push(asDetail({ name: 'HA', value: translate(`ha-${ha}`) }))
    }

    // Quorum itself may run on one of the nodes or guests. Tell the user what the shutdown means for it.
    const place = power.findOwnPlace(cluster)
    const botLocation = locateBot(power, cluster, {
      members: status?.members ?? resources.nodes,
      guests: resources.guests,
    })
    const botShutdown = await describeOwnShutdown({ proxmox, translate, signal }, botLocation, resources)
    // Without quorum, also count the nodes that respond to us directly as online.
    const respondingNodes = lacksQuorum ? await proxmox.reachableNodes({ signal, wait: 'urgent' }) : []
    const online = [...new Set([...listRemainingNodes(resources.nodes), ...respondingNodes])]
    const offline = listAbsentNodes(resources.nodes).filter((name) => !online.includes(name))
    const runningGuests = resources.guests.filter(
      (guest) => online.includes(guest.node) && !isSwitchedOff(guest) && !guest.template,
    )
    // The HA IDs, such as `vm:100`, of the guests that HA is meant to keep running.
    const startedSids = entries.filter(({ requestState }) => requestState === 'started').flatMap(({ sid }) => sid ?? [])
    const hasCeph = ceph.state !== 'absent'
    // Check whether at least one node has a power device (simulator, BMC or webhook) that can switch it back on.
    const canPowerOn = online.some((node) =>
      ['lab', 'redfish', 'webhook'].includes(powerDevices.powerControl(node).restore),
    )
    // Build the plan's fields and warnings.
    const duration = describeDuration(record?.lastMeasured, ups, translate)

    const forcedStopSentences = [translate('asksFirst')]
    if (ups?.state !== 'not-configured') {
      forcedStopSentences.push(
        interpolate(labels.forcesAfter, { time: formatDuration(findForceAfterSeconds(power, cluster)) }),
      )
    }

    const fields: Field[] = [
      { name: labels.guests, value: translate('guestPlan', { count: runningGuests.length }) },
      { name: labels.nodes, value: translate('nodePlan', { nodes: online.join(', ') }) },
      { name: labels.stubborn, value: forcedStopSentences.join(' ') },
      { name: labels.duration, value: duration.text },
    ]
    if (!isFreeOfTasks(tasks) && !isPowerEnding(ups))
      fields.unshift(await describeTaskWait(tasks, { work: services.work, cluster, language: caller.language }))
    if (botShutdown.text !== undefined) fields.push({ name: 'Quorum', value: botShutdown.text })
    fields.push(...haFields)
    if (hasCeph)
      fields.push(asDetail({ name: 'Ceph', value: translate('cephPlan', { flags: shutdownFlags.join(', ') }) }))

    const warnings = [...botShutdown.warnings, ...duration.warnings]
    if (!canPowerOn) warnings.push(translate('noRemotePower'))
    if (offline.length > 0) warnings.push(translate('offline', { nodes: offline.join(', ') }))
    if (isPowerEnding(ups) && tasks.isKnown && tasks.value.length > 0)
      warnings.push(translate('cutsOffTasks', { tasks: nameTasks(tasks.value, caller.language) }))
    // Warn if an earlier shutdown hasn't been undone yet.
    if (record && isStillOwed(record)) warnings.push(translate('continues'))
    if (lacksQuorum) warnings.unshift(translate('noQuorum'))

    return planJob(clusterShutdown.job({ orderedBy: 'person' }), {
      title: translate('title', { cluster }),
      running: translate('running', { cluster }),
      node: pickClockNode(resources),
      fields,
      warnings,
      explain: explainByHand({ ha, hasCeph, nodes: online, startedSids }, translate),
      // Leave the guests and tasks out of the confirmed state. They may change before a scheduled shutdown is due, and
      // the shutdown applies to all of them anyway.
      state: { nodes: online, ha, hasCeph, place, canPowerOn },
    })
  },
})

/**
 * Describes how long the last shutdown took and how long the battery will last, and warns if the battery is too short.
 * @param ups `undefined` if the UPS didn't respond in time
 */
function describeDuration(
  measured: MeasuredShutdown | undefined,
  ups: UpsReading | undefined,
  translate: TranslateInPlan,
) {
  const runtimeSeconds = ups?.state === 'read' ? ups.runtimeSeconds : undefined
  const time = formatDuration((measured?.durationMs ?? 0) / 1000)

  const sentences = [
    measured ? translate('measured', { time, count: measured.guestCount }) : translate('neverMeasured'),
  ]
  const warnings: string[] = []
  if (runtimeSeconds !== undefined) {
    const runtime = formatDuration(runtimeSeconds)
    sentences.push(translate('runtime', { time: runtime }))
    // Add a reserve for the nodes to power off, which the measurement may not include.
    if (measured && measured.durationMs / 1000 + nodeReserveSeconds > runtimeSeconds)
      warnings.push(translate('batteryTooShort', { runtime, time }))
  } else if (ups?.state !== 'not-configured') {
    sentences.push(translate('runtimeUnknown'))
  }
  return { text: sentences.join(' '), warnings }
}

/** Builds the shell commands and web interface clicks that would do the same shutdown by hand, for `--explain`. */
function explainByHand(
  { ha, hasCeph, nodes, startedSids }: { ha: HaCase; startedSids: string[]; hasCeph: boolean; nodes: string[] },
  translate: TranslateInPlan,
): Explanation {
  const shell: string[] = []
  const clicks: string[] = []
  // With `stops-guests`, HA has to stay armed, so we only tell it to ignore the guests.
  if (ha === 'armed' || ha === 'stops-guests') {
    shell.push(...startedSids.slice(0, maxExplainedResources).map((sid) => `ha-manager set ${sid} --state ignored`))
    if (startedSids.length > maxExplainedResources) shell.push('# …')
    clicks.push(translate('clickIgnore'))
  }
  if (ha === 'armed') {
    shell.push('pvesh create /cluster/ha/status/disarm-ha --resource-mode ignore')
    clicks.push(translate('clickHa'))
  }

  shell.push(...nodes.map((node) => `pvesh create /nodes/${node}/stopall --force-stop 0`))
  clicks.push(translate('clickGuests'))
  if (hasCeph) {
    shell.push(...shutdownFlags.map((flag) => `pvesh set /cluster/ceph/flags/${flag} --value 1`))
    clicks.push(translate('clickCeph'))
  }

  shell.push(...nodes.map((node) => `pvesh create /nodes/${node}/status --command shutdown`))
  clicks.push(translate('clickNodes'))
  return { shell, clicks }
}

/**
 * The `ceph status` command, which shows Ceph's health, problems, redundancy and usage in one message. The number of
 * API requests doesn't depend on the number of OSDs (Ceph's per-disk daemons).
 *
 * An OSD is "up" while its daemon runs and "in" while Ceph assigns data to it, and the two are independent. Without a
 * majority of its monitors Ceph doesn't respond at all, and we then only show that problem.
 *
 * If one of Quorum's jobs is working on Ceph, we show that job instead of advising the user to do what the job is about
 * to do.
 */
import { z } from 'zod'
import { listProblems, maxCephNames, stateOfProblems } from '../../src/cluster/ceph/problems.ts'
import { type CephReading, readCeph } from '../../src/cluster/ceph/read.ts'
import { describeRedundancy, judgeRedundancy } from '../../src/cluster/ceph/redundancy.ts'
import { copyCount } from '../../src/cluster/ceph/setup/layout.ts'
import { findSlowOsds, readDetails } from '../../src/cluster/ceph/status/status-details.ts'
import { cephStatusTexts } from '../../src/cluster/ceph/status/texts.ts'
import { describeForecast } from '../../src/cluster/storage/forecast.ts'
import { asDetail, percentOf } from '../../src/core/cards/marks.ts'
import { joinFirstNames } from '../../src/core/cards/name-list.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { listUpNodes } from '../../src/core/evidence/node-liveness.ts'
import { interpolate } from '../../src/core/language.ts'
import { commandButton, type Field, optionalField } from '../../src/core/message.ts'
import { bestEffort } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { formatSize } from '../../src/core/values/args.ts'
import {
  adviseOnCeph,
  type CephFacts,
  describeCephActs,
  findOsdJob,
  readCephActs,
} from '../../src/features/health/ceph-acts.ts'
import { describeAct } from '../../src/features/incidents/own-acts.ts'
import type { Proxmox } from '../../src/proxmox/port.ts'
import type { CephOsd } from '../../src/proxmox/replies/ceph.ts'
import { examples, phrases, text } from './status.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.storages],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ proxmox, cluster, translate, strings, services, caller, signal }) {
    const texts = cephStatusTexts[caller.language]
    const { unknown } = strings.common

    const reading = await readCeph(proxmox, { signal })
    const details = reading.state === 'running' ? await readDetails(proxmox, reading.status, { signal }) : undefined
    const downOsds = details?.osds.filter(({ isUp }) => !isUp) ?? []

    const offlineNodes = details?.offlineNodes ?? (await readOfflineNodes(proxmox, reading, signal))
    const facts: CephFacts = { reading, downOsds, offlineNodes }
    // Find out which of Quorum's own jobs are affecting Ceph, for example by rebooting a node or replacing an OSD.
    const cephJobs = await readCephActs({ proxmox, services, cluster, signal }, facts)
    const jobSentences = describeCephActs(cephJobs, caller.language)

    // Ceph isn't set up. Suggest `ceph plan`, unless a setup is under way or there are too few nodes.
    if (reading.state === 'absent') {
      const title = translate('absent', { cluster })
      if (cephJobs.setup) return answer({ title, text: describeAct(cephJobs.setup, caller.language) })

      const { nodes } = await proxmox.resources({ signal })
      if (nodes.length < copyCount) return answer({ title, text: translate('tooFewNodes', { count: copyCount }) })
      return answer({ title, text: translate('plan'), actions: [commandButton('ceph plan', translate('planButton'))] })
    }

    const problems = listProblems(reading, caller.language)
    const state = stateOfProblems(problems)
    const title = translate('title', { cluster, health: texts.health[state] })
    const problemFields = problems.map((problem): Field => {
      // The advice is to wait if a job is already taking care of the problem.
      const next = adviseOnCeph(problem, cephJobs, facts, caller.language)
      return {
        name: problem.code,
        value: translate('problem', { cause: problem.cause, next }),
        tone: problem.severity === 'critical' ? 'bad' : 'warning',
      }
    })

    // Ceph isn't running normally, so the problems are all that we can show.
    if (reading.state !== 'running' || !details) {
      return answer({ title, state, text: [...jobSentences, ...problemFields.map(({ value }) => value)].join('\n') })
    }

    // Ceph is running. Build the full report.
    const { status } = reading
    const { osds, onlineNodes, storages } = details

    const describeUsage = (name: string, usedBytes: number, totalBytes: number): Field => {
      if (totalBytes === 0) return { name, value: unknown }
      const percent = percentOf(usedBytes, totalBytes)
      return {
        name,
        value: translate('usage', { used: formatSize(usedBytes), total: formatSize(totalBytes), percent }),
        percent,
      }
    }

    const formatOsd = ({ id, node = unknown }: CephOsd): string => `osd.${id} (${node})`
    const downLines = [joinFirstNames(downOsds.map(formatOsd), caller.language, maxCephNames)]
    // An OSD's disk may have failed if its node is online and none of our jobs has taken it down.
    const replaceable = downOsds.find(
      (osd) => onlineNodes.some((name) => name === osd.node) && !findOsdJob(osd, cephJobs, facts),
    )
    // Don't suggest a replacement while data is unavailable, because the disk may hold its last copy.
    if (replaceable && state !== 'failed') downLines.push(translate('replace', { id: replaceable.id }))

    const outOsdNames = joinFirstNames(
      osds.filter(({ isUp, isIn }) => isUp && !isIn).map(formatOsd),
      caller.language,
      maxCephNames,
    )
    const slowOsdNames = joinFirstNames(
      findSlowOsds(osds).map((osd) => `${formatOsd(osd)} ${osd.latencyMs} ms`),
      caller.language,
      maxCephNames,
    )

    const osdSummary = interpolate(texts.osdsUp, { up: status.upOsdCount, count: status.osdCount })
    const monitorsInQuorum = status.monitors.filter(({ isInQuorum }) => isInQuorum)
    const monitorSummary = translate('monitors', { up: monitorsInQuorum.length, count: status.monitors.length })
    const areAllOsdsUp = status.upOsdCount === status.osdCount
    const areAllUp = areAllOsdsUp && status.monitors.every(({ isInQuorum }) => isInQuorum)

    // While copies are missing, Ceph overstates a storage's size and usage, so we don't show them.
    const lacksCopies = ['degraded', 'unavailable'].includes(judgeRedundancy(status))
    const storageFields = storages.map(({ storage, usedBytes, totalBytes, forecast }): Field => {
      const name = translate('storage', { storage })
      if (lacksCopies) return { name, value: translate('sizeUnknown'), tone: 'unknown' }
      const field = describeUsage(name, usedBytes, totalBytes)
      return { ...field, value: `${field.value}; ${describeForecast(forecast, caller)}` }
    })

    const fields: Field[] = [
      ...problemFields,
      ...optionalField(translate('down'), downLines.join('\n')),
      ...optionalField(translate('out'), outOsdNames),
      ...optionalField(translate('slow'), slowOsdNames && translate('slowAdvice', { osds: slowOsdNames })),
      {
        name: translate('services'),
        value: [osdSummary, monitorSummary].join(' · '),
        tone: areAllUp ? 'good' : 'warning',
      },
      ...storageFields,
      asDetail(describeUsage(translate('raw'), status.rawUsedBytes, status.rawTotalBytes)),
    ]
    const noPoolText = translate(cephJobs.setup ? 'noPoolYet' : 'noPool')
    const poolText = status.poolCount === 0 ? noPoolText : describeRedundancy(status, caller.language)
    return answer({
      title: areAllOsdsUp ? title : `${title}, ${osdSummary}`,
      state,
      text: [poolText, ...jobSentences].join('\n'),
      fields,
    })
  },
})

/** Returns the offline nodes if Ceph isn't responding. Returns an empty list otherwise, or if the request fails. */
async function readOfflineNodes(proxmox: Proxmox, { state }: CephReading, signal: AbortSignal): Promise<string[]> {
  if (state !== 'silent') return []

  const status = await bestEffort(proxmox.clusterStatus({ signal }), 'the problem is shown in any case')
  const members = status?.members ?? []
  const upNodes = listUpNodes(members)
  return members.map(({ name }) => name).filter((name) => !upNodes.includes(name))
}

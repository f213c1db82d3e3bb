/**
 * Shows the state of Ceph in one message. The number of requests does not depend on the number of OSDs.
 *
 * Ceph stores several copies of all data on OSDs, one daemon for each disk. An OSD is "up" while its daemon runs, and
 * "in" while Ceph assigns data to it; the two are independent. Monitors keep the map of the cluster, and without a
 * majority of them Ceph does not answer at all. The card then shows only that problem.
 *
 * If one of Quorum's jobs is working on Ceph, people see the job, and no advice for what it will do itself. Programs
 * go on reading the usual text and fields.
 */
import { z } from 'zod'
import { type CephProblem, listProblems, maxCephNames, stateOfProblems } from '../../src/cluster/ceph/problems.ts'
import { type CephReading, readCeph } from '../../src/cluster/ceph/read.ts'
import { describeRedundancy, judgeRedundancy } from '../../src/cluster/ceph/redundancy.ts'
import { copyCount } from '../../src/cluster/ceph/setup/layout.ts'
import { findSlowOsds, readDetails } from '../../src/cluster/ceph/status/status-details.ts'
import { cephStatusTexts } from '../../src/cluster/ceph/status/texts.ts'
import { describeForecast } from '../../src/cluster/storage/forecast.ts'
import { asDetail, percentOf } from '../../src/core/cards/marks.ts'
import { joinFirstNames } from '../../src/core/cards/name-list.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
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

export default defineCommand({
  aliases: { es: ['estado'] },
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.storages],
  args: z.object({}),
  text: {
    en: {
      summary: 'The health of Ceph with causes and next steps, its redundancy, recovery and usage',
      args: {},
      strings: {
        title: 'Ceph on {cluster}: {health}',
        absent: 'Ceph is not set up on {cluster}',
        plan: 'To see whether it suits these nodes: `ceph plan`',
        tooFewNodes: 'It needs at least {count} nodes.',
        planButton: 'Plan Ceph',
        noPool: 'Ceph has no pool yet. To finish it: `ceph setup`',
        noPoolYet: 'Ceph has no pool yet.',
        problem: '{cause}\nNext step: {next}',
        services: 'Services',
        monitors: '{up} of {count} monitors in quorum',
        down: 'OSDs down',
        replace: 'If the disk has failed: `ceph osd replace {id}`',
        out: 'OSDs marked out (they get no data)',
        slow: 'Slow OSDs',
        slowAdvice: '{osds}. If it lasts, check the disk (SMART).',
        raw: 'Disk space, counting all copies',
        usage: '{used} of {total} used ({percent} %)',
        storage: 'Storage {storage}',
        sizeUnknown: 'Size and usage unknown: Ceph overstates them while copies are missing.',
      },
    },
    es: {
      summary: 'La salud de Ceph con causas y siguientes pasos, su redundancia, recuperación y uso',
      args: {},
      strings: {
        title: 'Ceph en {cluster}: {health}',
        absent: 'Ceph no está configurado en {cluster}',
        plan: 'Para ver si conviene en estos nodos: `ceph plan`',
        tooFewNodes: 'Necesita al menos {count} nodos.',
        planButton: 'Planear Ceph',
        noPool: 'Ceph aún no tiene un pool. Para terminarlo: `ceph setup`',
        noPoolYet: 'Ceph aún no tiene un pool.',
        problem: '{cause}\nSiguiente paso: {next}',
        services: 'Servicios',
        monitors: '{up} de {count} monitores en quórum',
        down: 'OSD caídos',
        replace: 'Si el disco falló: `ceph osd replace {id}`',
        out: 'OSD marcados out (no reciben datos)',
        slow: 'OSD lentos',
        slowAdvice: '{osds}. Si sigue así, revisa el disco (SMART).',
        raw: 'Espacio en disco, con todas las copias',
        usage: '{used} de {total} en uso ({percent} %)',
        storage: 'Almacenamiento {storage}',
        sizeUnknown: 'Tamaño y uso desconocidos: Ceph los sobrestima mientras faltan copias.',
      },
    },
  },
  phrases: {
    en: ['ceph (|health|space|df|usage|ok|problem|storage|disks|osd|osd tree|pools|slow)', 'osd (|tree|down|space)'],
    es: ['cómo está ceph', 'espacio en ceph'],
  },
  examples: [{ input: 'ceph status', answers: true }],
  async plan({ proxmox, cluster, translate, services, caller, signal }) {
    const texts = cephStatusTexts[caller.language]
    const { unknown } = services.strings[caller.language].common

    const reading = await readCeph(proxmox, { signal })
    const details = reading.state === 'running' ? await readDetails(proxmox, reading.status, { signal }) : undefined
    const downOsds = details?.osds.filter(({ isUp }) => !isUp) ?? []

    const offlineNodes = details?.offlineNodes ?? (await readOfflineNodes(proxmox, reading, signal))
    const facts: CephFacts = { reading, downOsds, offlineNodes }
    const acts = await readCephActs({ proxmox, services, cluster, signal }, facts)
    const jobSentences = describeCephActs(acts, caller.language)

    if (reading.state === 'absent') {
      const { nodes } = await proxmox.resources({ signal })
      const card: Answer = {
        title: translate('absent', { cluster }),
        text: translate('plan'),
        actions: [commandButton('ceph plan', translate('planButton'))],
      }
      // Programs keep the button, which is of no use to a person here.
      if (nodes.length < copyCount)
        card.abridged = { text: translate('tooFewNodes', { count: copyCount }), actions: [] }
      if (acts.setup) card.abridged = { text: describeAct(acts.setup, caller.language), actions: [] }
      return answer(card)
    }

    const problems = listProblems(reading, caller.language)
    const state = stateOfProblems(problems)
    const title = translate('title', { cluster, health: texts.health[state] })
    const toField = ({ code, cause, next, severity }: CephProblem): Field => ({
      name: code,
      value: translate('problem', { cause, next }),
      tone: severity === 'critical' ? 'bad' : 'warning',
    })
    const problemFields = problems.map(toField)
    const shownProblemFields = problems.map((problem) =>
      toField({ ...problem, next: adviseOnCeph(problem, acts, facts, caller.language) }),
    )

    if (reading.state !== 'running' || !details) {
      const card: Answer = { title, state, text: problemFields.map(({ value }) => value).join('\n') }
      const shownLines = [...jobSentences, ...shownProblemFields.map(({ value }) => value)]
      if (jobSentences.length > 0) card.abridged = { text: shownLines.join('\n') }
      return answer(card)
    }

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

    const nameOsd = ({ id, node = unknown }: CephOsd): string => `osd.${id} (${node})`
    const describeDownOsds = (mayHaveFailed: readonly CephOsd[]): Field[] => {
      const lines = [joinFirstNames(downOsds.map(nameOsd), caller.language, maxCephNames)]
      const replaceable = mayHaveFailed.find(({ node }) => onlineNodes.some((name) => name === node))
      // While data is unavailable, a disk that is down may hold its last copy.
      if (replaceable && state !== 'failed') lines.push(translate('replace', { id: replaceable.id }))
      return optionalField(translate('down'), lines.join('\n'))
    }

    const outOsdNames = joinFirstNames(
      osds.filter(({ isUp, isIn }) => isUp && !isIn).map(nameOsd),
      caller.language,
      maxCephNames,
    )
    const slowOsdNames = joinFirstNames(
      findSlowOsds(osds).map((osd) => `${nameOsd(osd)} ${osd.latencyMs} ms`),
      caller.language,
      maxCephNames,
    )

    const osdSummary = interpolate(texts.osdsUp, { up: status.upOsdCount, count: status.osdCount })
    const monitorsInQuorum = status.monitors.filter(({ isInQuorum }) => isInQuorum)
    const monitorSummary = translate('monitors', { up: monitorsInQuorum.length, count: status.monitors.length })
    const areAllOsdsUp = status.upOsdCount === status.osdCount
    const areAllUp = areAllOsdsUp && status.monitors.every(({ isInQuorum }) => isInQuorum)

    const lacksCopies = ['degraded', 'unavailable'].includes(judgeRedundancy(status))
    const storageFields = storages.map(({ storage, usedBytes, totalBytes, forecast }): Field => {
      const name = translate('storage', { storage })
      if (lacksCopies) return { name, value: translate('sizeUnknown'), tone: 'unknown' }
      const field = describeUsage(name, usedBytes, totalBytes)
      return { ...field, value: `${field.value}; ${describeForecast(forecast, caller)}` }
    })

    const otherFields: Field[] = [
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
    const text = status.poolCount === 0 ? translate('noPool') : describeRedundancy(status, caller.language)
    const card: Answer = {
      title: areAllOsdsUp ? title : `${title}, ${osdSummary}`,
      state,
      text,
      fields: [...problemFields, ...describeDownOsds(downOsds), ...otherFields],
    }
    if (jobSentences.length === 0) return answer(card)

    const shownText = status.poolCount === 0 && acts.setup ? translate('noPoolYet') : text
    const osdsWithoutJob = downOsds.filter((osd) => !findOsdJob(osd, acts, facts))
    card.abridged = {
      text: [shownText, ...jobSentences].join('\n'),
      fields: [...shownProblemFields, ...describeDownOsds(osdsWithoutJob), ...otherFields],
    }
    return answer(card)
  },
})

/** Reads the nodes that are off, for a Ceph that does not answer. */
async function readOfflineNodes(proxmox: Proxmox, { state }: CephReading, signal: AbortSignal): Promise<string[]> {
  if (state !== 'silent') return []

  const status = await bestEffort(proxmox.clusterStatus({ signal }), 'the problem is shown in any case')
  const members = status?.members ?? []
  const upNodes = listUpNodes(members)
  return members.map(({ name }) => name).filter((name) => !upNodes.includes(name))
}

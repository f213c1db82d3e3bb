import { z } from 'zod'
import { joinNames, listProblems, stateOfProblems } from '../../src/cluster/ceph/problems.ts'
import { readCeph } from '../../src/cluster/ceph/read.ts'
import { describeRedundancy, judgeRedundancy } from '../../src/cluster/ceph/redundancy.ts'
import { findSlowOsds, readDetails } from '../../src/cluster/ceph/status/status-details.ts'
import { statusTexts } from '../../src/cluster/ceph/status/texts.ts'
import { describeForecast } from '../../src/cluster/storage/forecast.ts'
import { asDetail, percentOf } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { fill } from '../../src/core/language.ts'
import { commandButton, type Field, optionalField } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import { formatSize } from '../../src/core/values/args.ts'
import type { CephOsd } from '../../src/proxmox/replies/ceph.ts'

/** Shows the state of Ceph in one message. The number of requests does not depend on the number of OSDs. */
export default defineCommand({
  aliases: { es: ['estado'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.cluster, reads.nodes, reads.storages],
  args: z.object({}),
  text: {
    en: {
      summary: 'The health of Ceph with causes and next steps, its redundancy, recovery and usage',
      args: {},
      words: {
        title: 'Ceph on {cluster}: {health}',
        absent: 'Ceph is not set up on {cluster}',
        plan: 'To see whether it suits these nodes: `ceph plan`',
        planButton: 'Plan Ceph',
        noPool: 'Ceph has no pool yet. To finish it: `ceph setup`',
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
      words: {
        title: 'Ceph en {cluster}: {health}',
        absent: 'Ceph no está configurado en {cluster}',
        plan: 'Para ver si conviene en estos nodos: `ceph plan`',
        planButton: 'Planear Ceph',
        noPool: 'Ceph aún no tiene un pool. Para terminarlo: `ceph setup`',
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
  examples: [{ say: 'ceph status', answers: true }],
  async plan({ proxmox, cluster, say, services, asker, signal }) {
    const texts = statusTexts[asker.language]
    const { unknown } = services.words[asker.language].say

    const reading = await readCeph(proxmox, { signal })
    if (reading.state === 'absent') {
      return answer({
        title: say('absent', { cluster }),
        text: say('plan'),
        actions: [commandButton('ceph plan', say('planButton'))],
      })
    }

    const problems = listProblems(reading, asker.language)
    const state = stateOfProblems(problems)
    const title = say('title', { cluster, health: texts.health[state] })
    const problemFields = problems.map(
      ({ code, cause, next, severity }): Field => ({
        name: code,
        value: say('problem', { cause, next }),
        tone: severity === 'critical' ? 'bad' : 'warning',
      }),
    )
    if (reading.state !== 'running')
      return answer({ title, state, text: problemFields.map(({ value }) => value).join('\n') })

    const { status } = reading
    const { osds, onlineNodes, storages } = await readDetails(proxmox, status, { signal })

    const describeUsage = (name: string, usedBytes: number, totalBytes: number): Field => {
      if (totalBytes === 0) return { name, value: unknown }
      const percent = percentOf(usedBytes, totalBytes)
      return {
        name,
        value: say('usage', { used: formatSize(usedBytes), total: formatSize(totalBytes), percent }),
        percent,
      }
    }

    const nameOsd = ({ id, node = unknown }: CephOsd): string => `osd.${id} (${node})`
    const downOsds = osds.filter(({ isUp }) => !isUp)
    const downLines = [joinNames(downOsds.map(nameOsd))]
    const replaceable = downOsds.find(({ node }) => onlineNodes.some((name) => name === node))
    // While data is unavailable, a disk that is down may hold its last copy.
    if (replaceable && state !== 'failed') downLines.push(say('replace', { id: replaceable.id }))

    const outOsdNames = joinNames(osds.filter(({ isUp, isIn }) => isUp && !isIn).map(nameOsd))
    const slowOsdNames = joinNames(findSlowOsds(osds).map((osd) => `${nameOsd(osd)} ${osd.latencyMs} ms`))

    const osdSummary = fill(texts.osdsUp, { up: status.upOsdCount, count: status.osdCount })
    const monitorsInQuorum = status.monitors.filter(({ isInQuorum }) => isInQuorum)
    const monitorSummary = say('monitors', { up: monitorsInQuorum.length, count: status.monitors.length })
    const areAllOsdsUp = status.upOsdCount === status.osdCount
    const areAllUp = areAllOsdsUp && status.monitors.every(({ isInQuorum }) => isInQuorum)

    const lacksCopies = ['degraded', 'unavailable'].includes(judgeRedundancy(status))
    const storageFields = storages.map(({ storage, usedBytes, totalBytes, forecast }): Field => {
      const name = say('storage', { storage })
      if (lacksCopies) return { name, value: say('sizeUnknown'), tone: 'unknown' }
      const field = describeUsage(name, usedBytes, totalBytes)
      return { ...field, value: `${field.value}; ${describeForecast(forecast, asker)}` }
    })

    return answer({
      title: areAllOsdsUp ? title : `${title}, ${osdSummary}`,
      state,
      text: status.poolCount === 0 ? say('noPool') : describeRedundancy(status, asker.language),
      fields: [
        ...problemFields,
        ...optionalField(say('down'), downLines.join('\n')),
        ...optionalField(say('out'), outOsdNames),
        ...optionalField(say('slow'), slowOsdNames && say('slowAdvice', { osds: slowOsdNames })),
        { name: say('services'), value: [osdSummary, monitorSummary].join(' · '), tone: areAllUp ? 'good' : 'warning' },
        ...storageFields,
        asDetail(describeUsage(say('raw'), status.rawUsedBytes, status.rawTotalBytes)),
      ],
    })
  },
})

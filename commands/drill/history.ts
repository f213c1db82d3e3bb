/**
 * The `drill history` command, which lists a cluster's past drills (deliberate failures that test HA), newest first. It
 * also shows a chart of their trend, and when each HA group was last tested.
 */
import { z } from 'zod'
import { findLoneHost } from '../../src/cluster/guests/site-advice.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { shortJobId } from '../../src/core/job-id.ts'
import type { Message } from '../../src/core/message.ts'
import { bestEffort } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { tableOf } from '../../src/core/table.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { nameFaultTarget } from '../../src/features/drills/order.ts'
import { describeProof, groupName, readProvenGroups } from '../../src/features/drills/overdue.ts'
import { formatLongestDowntime } from '../../src/features/drills/report/report-card.ts'
import { describeTrend, drillTrend } from '../../src/features/drills/report/report-picture.ts'
import { examples, phrases, text } from './history.text.ts'

const maxRows = 20
const resultTones = { passed: 'good', failed: 'bad', stopped: 'warning' } as const

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ cluster, proxmox, translate, strings, services, caller, signal }) {
    const { labels, results, trend: texts } = strings.ha.drill
    const { kinds } = strings.ha.impact

    const reports = await services.drills.list(cluster)
    const title = translate('title', { count: reports.length })
    if (reports.length === 0) {
      // Don't suggest a drill if there is only one node.
      return answer({ title, text: (await findLoneHost(proxmox, signal)) ? strings.ha.onlyNode : translate('none') })
    }

    const context = { ...caller, strings }
    const trend = drillTrend(reports, context)
    const [groups, pictureUrl] = await Promise.all([
      bestEffort(
        readProvenGroups(proxmox, services.drills, { cluster, signal }),
        'the card then lists no group as proven',
      ),
      trend && services.drills.draw({ kind: 'trend', trend }),
    ])

    const groupLines = groups?.map((group) => {
      const mark = group.overdue ? '⚠️ ' : ''
      return `${mark}${groupName(group, context)}: ${describeProof(group, context)}`
    })
    // `groupLines` is `undefined` if the groups couldn't be read, and empty if there are none.
    const lastTested = groupLines ? groupLines.join('\n') || labels.none : texts.unseen

    const columns = [labels.node, translate('result'), labels.longest, labels.when, labels.drill, labels.kind]
    const rows = reports
      .slice(0, maxRows)
      .map((report) => [
        nameFaultTarget(report),
        { text: results[report.verdict], tone: resultTones[report.verdict] },
        formatLongestDowntime(report, strings),
        timestampMarkup(report.startedAt * 1000, caller),
        { text: report.id, short: shortJobId(report.id) },
        kinds[report.kind as keyof typeof kinds],
      ])

    const card: Omit<Message, 'state'> = {
      title: translate('withNewest', { title, result: results[reports[0]!.verdict] }),
      fields: [{ name: translate('tested'), value: lastTested }],
      table: tableOf(columns, rows),
    }
    if (trend && pictureUrl !== undefined) card.image = { alt: describeTrend(trend), url: pictureUrl }
    return answer(card)
  },
})

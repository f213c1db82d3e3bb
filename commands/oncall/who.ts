/**
 * The `oncall who` command, which shows who is on call and in which order the others are alerted. It also lists swapped
 * turns, maintenance windows and quiet hours. It only speaks of the clusters that the user may see.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { describeWindowEnd, nameWindowSubject } from '../../src/features/incidents/maintenance.ts'
import {
  describeChains,
  describeOnCall,
  describeUncovered,
  listChains,
} from '../../src/features/incidents/oncall/coverage.ts'
import { findTurnEnd, listEscalationOrder, quietUntil } from '../../src/features/incidents/oncall/rotation.ts'
import { examples, phrases, text } from './who.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ caller, channel, translate, strings, services }) {
    const { access, clusterNames, oncall } = services
    const { plan } = oncall
    const now = oncall.now()
    const formatTime = (at: number) => timestampMarkup(at, caller)

    const verdicts = await Promise.all(
      clusterNames.map((cluster) => access.may(caller.identity, 'viewer', { cluster, channel })),
    )
    const clusters = clusterNames.filter((_, i) => verdicts[i])

    const swaps = (await oncall.swaps()).filter(({ until }) => until > now)
    const windows = (await oncall.windows()).filter(({ until, cluster }) => until > now && clusters.includes(cluster))
    const escalationOrder = listEscalationOrder(now, plan, swaps)
    const chains = await listChains(escalationOrder, clusters, services)
    const onCall = new Set(chains.map(({ people }) => people[0]))
    const isNobodyOnCall = chains.every(({ people }) => people.length === 0)
    const quietUntilMs = quietUntil(now, plan)
    const turnEndMs = findTurnEnd(now, plan, swaps)

    const swapLines = swaps.map(({ person, from, until }) =>
      translate('swap', { person, from: formatTime(from), until: formatTime(until) }),
    )
    const windowLines = windows.map((window) =>
      translate('window', {
        id: window.id,
        what: nameWindowSubject(window),
        until: describeWindowEnd(window, caller, strings),
      }),
    )

    const fields = [
      { name: translate('chain'), value: isNobodyOnCall ? '' : describeChains(chains, caller.language) },
      { name: translate('until'), value: turnEndMs === undefined ? '' : formatTime(turnEndMs) },
      { name: translate('swaps'), value: swapLines.join('\n') },
      { name: translate('windows'), value: windowLines.join('\n') },
      {
        name: translate('hours'),
        value: quietUntilMs === undefined ? '' : translate('quiet', { until: formatTime(quietUntilMs) }),
      },
    ]
    const filledFields = fields.filter(({ value }) => value !== '')

    const gaps = describeUncovered(escalationOrder, chains, caller.language)
    if (isNobodyOnCall) {
      const text = [...gaps, translate('configure')].join('\n')
      return answer({ title: translate('nobody'), text, fields: filledFields })
    }

    const people = describeOnCall(chains, caller.language)
    const title = onCall.size === 1 ? translate('title', { person: people }) : translate('titleByCluster', { people })
    if (gaps.length === 0) return answer({ title, fields: filledFields })
    return answer({ title, text: gaps.join('\n'), fields: filledFields })
  },
})

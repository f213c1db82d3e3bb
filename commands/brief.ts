/**
 * The `brief` command, which manages the daily health report (the "brief") for the current chat channel. `brief 08:00`
 * schedules it, `brief off` stops it, and `brief` alone shows the schedule.
 *
 * Quorum stores one schedule per cluster and channel, along with the language and time zone of the user who set it.
 * Proxmox isn't involved, so the change is made immediately instead of in a background job.
 */
import { z } from 'zod'
import { type Answer, answer, defineCommand, planAction } from '../src/core/command.ts'
import { isDirectMessage } from '../src/core/direct-messages.ts'
import { timestampMarkup } from '../src/core/time.ts'
import { arg } from '../src/core/values/args.ts'
import { nextBriefMs, parseBriefTime } from '../src/features/health/brief-time.ts'
import type { Brief } from '../src/features/health/health-store.ts'
import { examples, phrases, text } from './brief.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  args: z.object({ at: arg.text({ longest: 128 }).optional() }),
  positionals: ['at'],
  text,
  phrases,
  examples,
  async plan({ args: { at }, services: { health }, cluster, channel, caller, translate, userError }) {
    const describeBrief = (brief: Brief): Answer => ({
      title: translate('title', { ...brief }),
      text: translate('next', { time: timestampMarkup(nextBriefMs(brief)!, caller) }),
    })
    const noBriefCard = { title: translate('none', { cluster }), text: translate('start') }

    const currentBrief = (await health.briefs()).find((brief) => brief.cluster === cluster && brief.target === channel)
    if (at === undefined) return answer(currentBrief ? describeBrief(currentBrief) : noBriefCard)

    // `explain` normally lists the equivalent shell commands and clicks in Proxmox, but there are none here.
    const emptyPlan = { fields: [], explain: { shell: [], clicks: [] } }
    if (/^(?:off|stop|no|desactivar)$/i.test(at)) {
      if (!currentBrief) return answer(noBriefCard)
      return planAction({
        ...emptyPlan,
        title: noBriefCard.title,
        act: () => health.deleteBrief(currentBrief).then(() => ({ state: 'ok', ...noBriefCard })),
      })
    }

    const cronPattern = parseBriefTime(at)
    if (cronPattern === undefined) throw userError('bad-brief-time', { arg: 'at', at })

    // For a direct message, record the recipient, so that the brief is only sent while they have a role.
    const reader = isDirectMessage({ identity: caller.identity, target: channel }) ? caller.identity : undefined
    const brief = { cluster, target: channel, reader, when: at, cronPattern, language: caller.language, tz: caller.tz }
    const card = describeBrief(brief)
    return planAction({
      ...emptyPlan,
      title: card.title,
      act: () => health.saveBrief(brief).then(() => ({ state: 'ok', ...card })),
    })
  },
})

/**
 * The `drill report` command, which shows the report of one drill (a deliberate failure that tests HA): the predicted
 * and measured downtime of each guest, and a timeline. Without an ID, it shows the newest report.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { reportCard, reportFiles } from '../../src/features/drills/report/report-card.ts'
import { describePicture, drillPicture } from '../../src/features/drills/report/report-picture.ts'
import { chooseById } from '../../src/orders/job.ts'
import { examples, phrases, text } from './report.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  args: z.object({ drill: arg.job().optional() }),
  positionals: ['drill'],
  text,
  phrases,
  examples,
  async plan({ args, cluster, strings, services, caller, userError }) {
    const reports = await services.drills.list(cluster)
    const report = args.drill === undefined ? reports[0] : chooseById(reports, args.drill, 'drill history')
    if (!report) {
      if (args.drill === undefined) throw userError('no-report', { cluster })
      throw userError('unknown-drill', { given: args.drill })
    }

    const formatContext = { strings, ...caller }
    const card = reportCard(report, formatContext, reports)
    card.files = reportFiles(report, formatContext, reports)

    const pictureUrl = await services.drills.draw(drillPicture(report, strings))
    if (pictureUrl !== undefined) card.image = { alt: describePicture(report), url: pictureUrl }
    return answer(card)
  },
})

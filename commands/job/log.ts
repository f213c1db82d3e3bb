/** The `job log` command, which shows the Proxmox task log of a job. Without an ID, it uses the newest job. */
import { z } from 'zod'
import { answer, answerPrivately, defineCommand } from '../../src/core/command.ts'
import { shortJobId } from '../../src/core/job-id.ts'
import { interpolate } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { checkLogAccess, findJob } from '../../src/orders/job.ts'
import { examples, phrases, text } from './log.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  pools: 'shown',
  scope: 'no-cluster',
  permissions: [readPermissions.nodes],
  args: z.object({ job: arg.job().optional(), lines: arg.integer({ min: 1, max: 1000 }).prefault('50') }),
  positionals: ['job'],
  text,
  phrases,
  examples,
  async plan({ args, channel, caller, strings, services }) {
    const { common } = strings
    const lookup = { services, caller, channel }
    const job = await findJob(lookup, args.job)
    const { isPrivate } = await checkLogAccess(lookup, job, 'job log')
    const log = await services.jobs.log(job.id, args.lines)
    const title = interpolate(common.logTitle, { title: `${job.title} (${shortJobId(job.id)})` })
    const reply = isPrivate ? answerPrivately : answer
    return reply(log.length > 0 ? { title, log } : { title, text: common.logEmpty })
  },
})

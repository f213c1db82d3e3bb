import { z } from 'zod'
import { act, defineCommand } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { shortJobId } from '../../src/core/job-id.ts'
import { arg } from '../../src/core/values/args.ts'
import { findJob, mayChange } from '../../src/orders/job.ts'

/** Runs a failed or cancelled job again and shows its progress on the same card. */
export default defineCommand({
  aliases: { es: ['reintentar'] },
  role: 'operator',
  risk: 'changes',
  pools: 'shown',
  cluster: false,
  args: z.object({ job: arg.job() }),
  positionals: ['job'],
  text: {
    en: {
      summary: 'Retry a job that failed or was cancelled',
      args: { job: 'Job id' },
      words: {
        title: 'Retry: {title}',
        again: 'Started again as {id}. Its card shows the progress.',
      },
      refusals: {
        'went-well': { says: 'Job {job} succeeded, so there is nothing to retry.', hint: 'job show {job}' },
      },
    },
    es: {
      summary: 'Reintentar un trabajo que falló o se canceló',
      args: { job: 'Id del trabajo' },
      words: {
        title: 'Reintentar: {title}',
        again: 'Se inició otra vez como {id}. Su tarjeta muestra el avance.',
      },
      refusals: {
        'went-well': {
          says: 'El trabajo {job} terminó bien, así que no hay nada que reintentar.',
          hint: 'job show {job}',
        },
      },
    },
  },
  phrases: {
    en: ['retry (|the job|the failed job|{job})'],
    es: ['reintenta el trabajo'],
  },
  examples: [{ say: 'job retry j-4f2a9c', refuses: 'unknown-job' }],
  async plan({ args, channel, asker, say, services, path }) {
    const lookup = { services, asker, channel }
    const job = await findJob(lookup, args.job)
    await mayChange(lookup, job, path)

    if (job.endedAt === undefined) throw new Refused('not-ended', { job: job.id })
    if (job.state === 'ok') throw new Refused('went-well', { job: job.id })

    const title = say('title', { title: job.title })
    return act({
      title,
      shows: [{ name: services.words[asker.language].say.job, value: job.id, short: shortJobId(job.id) }],
      explain: { shell: [], clicks: [] },
      async act() {
        const newJob = await services.jobs.retry(job.id, asker.identity)
        if (!newJob) throw new Refused('not-ended', { job: job.id })
        return { state: 'ok', title, text: say('again', { id: shortJobId(newJob.id) }), job: newJob.id }
      },
    })
  },
})

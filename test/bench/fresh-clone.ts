/**
 * Times what a newcomer does: `git clone`, `npm run lab`, and a first command. Each run has an empty npm cache, so it
 * downloads all packages. Only what is committed is cloned. With `BENCH_BASELINE=FOLDER`, that checkout is cloned in
 * turn.
 *
 * Redis is installed already, unless `BENCH_BEFORE_CLONE` is a shell line that removes it. That line runs before each
 * clone.
 */
import { execFileSync, execSync, spawn } from 'node:child_process'
import { join } from 'node:path'
import { Chat } from '../fixtures/web-chat.ts'
import { type Figure, median } from './figures.ts'
import { type BenchInstallation, ended, lineWith, root } from './installation.ts'

const runCount = 3
/** The target if there is no other checkout to compare against. */
const defaultTargetSeconds = 21
const maxRatioToBaseline = 1.1

/**
 * npm needs the caller's proxy and certificates, but the lab must not get a real Redis or chat, nor npm this project's
 * folder.
 */
const withheldVariable = /^(?:QUORUM_|REDIS_|SLACK_|DISCORD_|npm_config_local_prefix)/

export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const baseline = process.env.BENCH_BASELINE
  const seconds: number[] = []
  const baselineSeconds: number[] = []
  for (let run = 0; run < runCount; run++) {
    if (baseline) baselineSeconds.push(await timeClone(bench, baseline))
    seconds.push(await timeClone(bench, root))
  }

  const measured: Figure['measured'] = { p50: median(seconds) }
  if (baseline) measured['baseline.p50'] = median(baselineSeconds)
  const targetSeconds = baseline ? maxRatioToBaseline * median(baselineSeconds) : defaultTargetSeconds
  return [
    {
      name: 'fresh-clone',
      what: 'from `git clone` until the lab of `npm run lab` has answered `vm list`, with an empty npm cache',
      unit: 'seconds',
      samples: runCount,
      measured,
      target: `p50 < ${targetSeconds.toFixed(1)}`,
      holds: median(seconds) < targetSeconds,
    },
  ]
}

async function timeClone(bench: BenchInstallation, repository: string): Promise<number> {
  const folder = await bench.folder()
  const clone = join(folder, 'quorum')
  const inherited = Object.fromEntries(Object.entries(process.env).filter(([name]) => !withheldVariable.test(name)))
  const env = { ...inherited, npm_config_cache: join(folder, 'npm'), QUORUM_DATA: join(folder, 'data') }
  if (process.env.BENCH_BEFORE_CLONE) execSync(process.env.BENCH_BEFORE_CLONE)

  const startedAt = performance.now()
  execFileSync('git', ['-c', 'advice.detachedHead=false', 'clone', '--quiet', repository, clone])
  const args = ['run', 'lab', '--', '--port', '0', '--language', 'en']
  const lab = spawn('npm', args, { cwd: clone, env, stdio: ['ignore', 'pipe', 'inherit'] })
  bench.defer(() => ended(lab))
  const url = /http:\S+/.exec(await lineWith(lab, 'Open '))?.[0] ?? ''
  const { error } = await new Chat(url).answerTo('operator', '/pve vm list')
  if (error) throw new Error(`vm list was refused: ${error.says}`)
  const seconds = (performance.now() - startedAt) / 1000

  bench.say(`${repository}: ${seconds.toFixed(1)} s`)
  await bench.end()
  return seconds
}

/** Plays recordings one after the other in the same simulator, together with the tasks that they start. */
import { compareAnswers, dataOf, type Override, type Player, type Recording, type Rules } from './replay.ts'

const OF_TASKS = /\.(task|task-log|task-status-end)$|^task\.(running-(status|log)|stop|stopped-(status|log))$/

/** The task whose status, log or end a recording asks for. */
export const taskOf = ({ path, name }: Recording) => {
  const [, encoded, part] = /\/tasks\/(UPID[^/]+)(?:\/(status|log))?$/.exec(path) ?? []
  return encoded === undefined || !OF_TASKS.test(name) ? undefined : { upid: decodeURIComponent(encoded), part }
}

export const isUpid = (data: unknown) => typeof data === 'string' && data.startsWith('UPID:')

/** Lines of the recording machines themselves. */
const FOREIGN =
  /System is booting up|^\S+ \SiB in \d+s$|checking\/canceling old backup job failed|^INFO: filesystem type on dumpdir|metadata update is NOT backed up/

/** Without what depends on speed and time: the progress of a copy, times, speeds, ids. */
const steady = (lines: string[]) =>
  lines
    .filter((line) => !/^(drive-\w+: )?transferred (?!(\S+ \S+) of \2 )| migration active, /.test(line))
    .filter((line) => !FOREIGN.test(line) && !/ bytes .* copied, |\d records (in|out)$/.test(line))
    .filter((line) => !/^(?:progress|INFO:) +\d\d?% /.test(line))
    .map((line) =>
      line
        .replace(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d /, 'TIME ')
        .replace(/duration \d\d:\d\d:\d\d/, 'DURATION')
        .replace(/speed: \S+ MiB\/s - downtime \d+ ms/, 'SPEED')
        .replace(/transferred \S+ MiB VM-state/, 'AMOUNT')
        .replace(/ in \d+s, ready$/, ' ready')
        .replace(/, saved \S+ \SiB$/, '')
        .replace(/^((?:INFO: )?Total bytes (?:read|written)): .*/, '$1')
        .replace(/^(progress 100% .*), duration .*/, '$1')
        .replace(/^(INFO: (?:100%|transferred) .*) in \d+.*/, '$1')
        .replace(/^(CFG: size|CTIME|INFO: archive file size): .*/, '$1')
        .replace(/, sparse bytes \d+/, '')
        .replace(/vzdumptmp\d+/g, 'vzdumptmp')
        .replace(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/, 'UUID')
        .replace(/pveupload-[0-9a-f]{32}/, 'pveupload')
        .replace(/\d{4}(_\d\d){2}-\d\d(_\d\d){2}/, 'TIME')
        .replace(/ at \d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/, ' at TIME')
        .replace(/ \(\d\d:\d\d:\d\d\)$/, ' (DURATION)')
        .replace(
          /^(INFO: starting new backup job: \w+ [\d ]+)(.*)$/,
          (_, job, options) => job + options.split(/ ?--/).sort(),
        )
        .replace(/^(kvm|qemu-system-x86_64): -blockdev .*\}: /, 'QEMU '),
    )
    .filter((line, i, all) => line !== all[i - 1])

const linesOf = (body: unknown) =>
  steady((dataOf({ body }) as { n: number; t: string }[]).toSorted((a, b) => a.n - b.n).map(({ t }) => t))

export interface ReplayScript {
  /** Ranges of `seq` in which calls were made while a task ran. Before all other calls the tasks end. */
  meanwhile: readonly (readonly [from: string, to: string])[]
  /** What happened before the recording with this `seq` that no recorded call did. Entries are removed when they have run. */
  before: Record<string, () => unknown>
  rules: Rules
  /** Further rules for the recordings whose path matches. */
  rulesFor?: readonly (readonly [path: RegExp, rules: Rules])[]
  overrides?: Record<string, () => Override | Promise<Override>>
  /** Names of tasks that were asked for before their end. */
  isRunning?: RegExp
}

/** Plays the next recording and returns the differences. */
export async function playNext(player: Player, recording: Recording, script: ReplayScript): Promise<string[]> {
  const { sim } = player
  for (const seq of Object.keys(script.before).sort()) {
    if (seq > recording.seq) break
    const happen = script.before[seq]
    delete script.before[seq]
    await happen?.()
  }
  const task = taskOf(recording)
  if (task) return compareTask(player, recording, task, script)
  const isOpen = () => sim.cluster.nodes.some(({ tasks }) => tasks.some(({ endtime }) => endtime === undefined))
  if (!script.meanwhile.some(([from, to]) => recording.seq >= from && recording.seq <= to)) {
    while (isOpen()) await sim.cluster.clock.sleep(0.5)
  }
  if (/\/rrddata$/.test(recording.path) && recording.status === 200) return compareRrdData(player, recording)
  const override = await script.overrides?.[recording.name]?.()
  const [, more] = script.rulesFor?.find(([path]) => path.test(recording.path)) ?? []
  return player.play(recording, { rules: { ...script.rules, ...more }, ...(override && { override }) })
}

export async function compareTask(
  player: Player,
  recording: Recording,
  { upid, part }: { upid: string; part: string | undefined },
  { isRunning }: Pick<ReplayScript, 'isRunning'>,
): Promise<string[]> {
  if (!player.ourNames.has(upid)) return [`its task was never started: ${upid}`]
  if (!isRunning?.test(recording.name)) await player.untilTaskEnds(upid)
  // The recordings escape an exclamation mark, our UPIDs do not.
  const asked = { ...recording, path: decodeURIComponent(recording.path) }
  if (part !== 'log') return player.play(asked)
  const answer = await player.send(asked)
  const [was, is] = [linesOf(player.translated(recording).body), linesOf(answer.body)]
  const isSame = JSON.stringify(was) === JSON.stringify(is)
  return [
    ...compareAnswers({ ...recording, body: null, bodyRaw: answer.text }, answer),
    ...(isSame ? [] : [`log:\n${was.join('\n')}\n-- but got\n${is.join('\n')}`]),
  ]
}

/** The same number of rows at the same distance, with the same figures in the newest one. */
export async function compareRrdData(player: Player, recording: Recording): Promise<string[]> {
  const answer = await player.send(recording)
  const form = (rows: Record<string, unknown>[]) => ({
    rows: rows.length,
    seconds: Number(rows[1]?.time) - Number(rows[0]?.time),
    figures: Object.entries(rows.at(-1) ?? {})
      // The recorded VMs gave no block statistics, from which pvestatd takes these two.
      .filter(([key]) => key !== 'diskread' && key !== 'diskwrite')
      .map(([key, value]) => `${typeof value} ${key}`)
      .sort()
      .join(),
  })
  const [was, is] = [recording, answer].map((one) => JSON.stringify(form(dataOf(one) as Record<string, unknown>[])))
  return was === is ? [] : [`recorded ${was}, got ${is}`]
}

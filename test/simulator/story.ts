/**
 * Replays recorded Proxmox API calls one after another on the same simulated cluster, including the tasks that they
 * start. Each function returns the differences between the recorded response and the simulator's.
 *
 * Task logs and chart data (`rrddata`) can't match exactly, so they get looser comparisons here. Everything else is
 * compared by `Player` in replay.ts.
 */
import { compareAnswers, dataOf, type Override, type Player, type Recording, type Rules } from './replay.ts'

/** Matches the names of recordings about a task, such as `lxc.start.task-log` or `task.running-status`. */
const TASK_RECORDING_NAME =
  /\.(task|task-log|task-status-end)$|^task\.(running-(status|log)|stop|stopped-(status|log))$/

/** Returns the task whose status or log a recording requests, or that it stops. Undefined for other recordings. */
export const taskOf = ({ path, name }: Recording) => {
  const [, encoded, part] = /\/tasks\/(UPID[^/]+)(?:\/(status|log))?$/.exec(path) ?? []
  return encoded === undefined || !TASK_RECORDING_NAME.test(name)
    ? undefined
    : { upid: decodeURIComponent(encoded), part }
}

export const isUpid = (data: unknown) => typeof data === 'string' && data.startsWith('UPID:')

/** Matches log lines that are specific to the machines on which we recorded. */
const MACHINE_SPECIFIC_LINE =
  /System is booting up|^\S+ \SiB in \d+s$|checking\/canceling old backup job failed|^INFO: filesystem type on dumpdir|metadata update is NOT backed up|bootsplash\.jpg|\/chattr \+i /

/** Removes what varies between runs from a task log: progress lines, times, speeds, sizes, IDs and repeated lines. */
const normalizeLog = (lines: string[]) =>
  lines
    .filter((line) => !/^(drive-\w+: )?transferred (?!(\S+ \S+) of \2 )| migration active, /.test(line))
    .filter((line) => !MACHINE_SPECIFIC_LINE.test(line) && !/ bytes .* copied, |\d records (in|out)$/.test(line))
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
  normalizeLog((dataOf({ body }) as { n: number; t: string }[]).toSorted((a, b) => a.n - b.n).map(({ t }) => t))

/** What the recordings alone don't tell about how to replay them. */
export interface ReplayScript {
  /**
   * Ranges of `seq` in which the calls were made while a task was running. Other calls first wait for all tasks to
   * finish.
   */
  meanwhile: readonly (readonly [from: string, to: string])[]
  /** Unrecorded events, keyed by the `seq` of the recording that they precede. Each entry is removed when it runs. */
  before: Record<string, () => unknown>
  rules: Rules
  /** Extra rules for the recordings whose path matches. Only the first match applies. */
  rulesFor?: readonly (readonly [path: RegExp, rules: Rules])[]
  /** Changes to the requests, by recording name. */
  overrides?: Record<string, () => Override | Promise<Override>>
  /** Matches the names of recordings that were made while their task was still running. */
  isRunning?: RegExp
  /**
   * The tasks that failed only because of the recording machine, by the name of the call that started them, each with
   * the number of log lines before the failure. We compare those lines, and the task's status without its result.
   */
  linesBeforeFailure?: Record<string, number>
}

/** Runs the unrecorded events that are due, replays the recording, and returns the differences. */
export async function playNext(player: Player, recording: Recording, script: ReplayScript): Promise<string[]> {
  const { sim } = player
  for (const seq of Object.keys(script.before).sort()) {
    if (seq > recording.seq) break
    const runEvent = script.before[seq]
    delete script.before[seq]
    await runEvent?.()
  }
  const task = taskOf(recording)
  if (task) return compareTask(player, recording, task, script)
  const hasRunningTask = () => sim.cluster.nodes.some(({ tasks }) => tasks.some(({ endtime }) => endtime === undefined))
  if (!script.meanwhile.some(([from, to]) => recording.seq >= from && recording.seq <= to)) {
    while (hasRunningTask()) await sim.cluster.clock.sleep(0.5)
  }
  if (/\/rrddata$/.test(recording.path) && recording.status === 200) return compareRrdData(player, recording)
  const override = await script.overrides?.[recording.name]?.()
  const [, extraRules] = script.rulesFor?.find(([path]) => path.test(recording.path)) ?? []
  return player.play(recording, { rules: { ...script.rules, ...extraRules }, ...(override && { override }) })
}

/** Replays a request about a task, by default once the task has finished. Logs are normalized before comparing. */
export async function compareTask(
  player: Player,
  recording: Recording,
  { upid, part }: { upid: string; part: string | undefined },
  { isRunning, linesBeforeFailure }: Pick<ReplayScript, 'isRunning' | 'linesBeforeFailure'>,
): Promise<string[]> {
  if (!player.ourNames.has(upid)) return [`its task was never started: ${upid}`]
  if (!isRunning?.test(recording.name)) await player.untilTaskEnds(upid)
  // Decode the path, because the recordings escape the `!` in a UPID and our UPIDs don't.
  const decoded = { ...recording, path: decodeURIComponent(recording.path) }
  const lineCount = linesBeforeFailure?.[recording.name.replace(TASK_RECORDING_NAME, '')]
  if (part !== 'log') return player.play(decoded, { rules: { ignore: lineCount === undefined ? [] : ['exitstatus'] } })
  const answer = await player.send(decoded)
  const expected = linesOf(player.translated(recording).body).slice(0, lineCount)
  const actual = linesOf(answer.body).slice(0, lineCount)
  const isSame = JSON.stringify(expected) === JSON.stringify(actual)
  return [
    // Check only the status line and content type here, by giving the recording the actual body.
    ...compareAnswers({ ...recording, body: null, bodyRaw: answer.text }, answer),
    ...(isSame ? [] : [`log:\n${expected.join('\n')}\n-- but got\n${actual.join('\n')}`]),
  ]
}

/** Compares chart data by its shape: the number of rows, their interval, and the keys and types in the newest row. */
export async function compareRrdData(player: Player, recording: Recording): Promise<string[]> {
  const answer = await player.send(recording)
  const shapeOf = (rows: Record<string, unknown>[]) => ({
    rows: rows.length,
    seconds: Number(rows[1]?.time) - Number(rows[0]?.time),
    figures: Object.entries(rows.at(-1) ?? {})
      // Skip these two, because pvestatd takes them from block statistics, which the recorded VMs didn't provide.
      .filter(([key]) => key !== 'diskread' && key !== 'diskwrite')
      .map(([key, value]) => `${typeof value} ${key}`)
      .sort()
      .join(),
  })
  const [expected, actual] = [recording, answer].map((response) =>
    JSON.stringify(shapeOf(dataOf(response) as Record<string, unknown>[])),
  )
  return expected === actual ? [] : [`recorded ${expected}, got ${actual}`]
}

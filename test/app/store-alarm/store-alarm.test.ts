import { execFileSync } from 'node:child_process'
import { expect, onTestFinished, test, vi } from 'vitest'
import { RepeatedErrors } from '../../../src/app/log-repeats.ts'
import { describeNotice } from '../../../src/app/store-alarm/notice-cards.ts'
import { StoreOutage } from '../../../src/app/store-alarm/store-outage.ts'
import { findWriteRefusal } from '../../../src/engine/store/write-probe.ts'
import type { UpsReading } from '../../../src/features/power/power.ts'

const onBattery = { state: 'read', source: 'battery', isBatteryLow: false, runtimeSeconds: 540 } as const
const readings: Record<string, UpsReading> = {
  x: { ...onBattery, source: 'mains' },
  b: onBattery,
  '?': { state: 'unknown', fault: 'unreachable' },
}

/** Each character is a probe. A dot succeeds; any other fails, and names a reading of the UPS. */
function play(probes: string, elapsedMs = 2000): string[] {
  const outage = new StoreOutage()
  const notices = [...probes].flatMap((probe) => {
    if (probe === '.') return outage.takeProbe('writable', elapsedMs)
    return [...outage.takeProbe('disk', elapsedMs), ...outage.takeUps('main', readings[probe]!)]
  })
  return notices.map(({ kind }) => kind)
}

const long = 'x'.repeat(11)

test.each([
  ['restarts of Redis say nothing', 'xxxxxxx.....bbbbbbb.....', []],
  ['a write that succeeds now and then ends nothing', `xxxxxx.xxxxxx..${long}`, ['cannot-store']],
  ['a second outage is announced again', `${long}.....${long}`, ['cannot-store', 'stores-again', 'cannot-store']],
  ['a flicker wakes nobody', `${long}bbxxx`, ['cannot-store']],
  ['a UPS that falls silent on battery is still on battery', 'b??????????', ['cannot-store', 'on-battery']],
  ['a UPS that falls silent on mains is not', `${long}????`, ['cannot-store']],
  ['each power cut is announced', `${long}bbbbxxxbbb`, ['cannot-store', 'on-battery', 'on-mains', 'on-battery']],
])('%s', (_title, probes, kinds) => {
  expect(play(probes)).toEqual(kinds)
})

test('a process that was frozen does not blame Redis', () => {
  expect(play('xx.....', 3600_000)).toEqual([])
})

test('a refusal is also recognized inside the error of a script', () => {
  const error =
    "ERR Error running script (call to f_1): @user_script:2: -READONLY You can't write against a read only replica."
  expect(findWriteRefusal(error)).toBe('read-only')
})

test('the line for HA leaves out guests that were off, so that they stay off afterwards', () => {
  const { text, fields } = describeNotice({ kind: 'on-battery', cluster: 'main', cut: 1, status: onBattery }, 'en', [])
  const [, filter] = fields![0]!.value.split(' | ')
  const input = [
    'quorum OK',
    'service vm:100 (pve1, started)',
    'service vm:101 (started, stopped)',
    'service ct:102 (pve2, migrate)',
    'service vm:103 (pve2, disabled)',
  ].join('\n')

  expect(execFileSync('sh', ['-c', filter!], { input, encoding: 'utf8' })).toBe('vm:100\nct:102\n')
  expect(text).toContain('9 min')
})

test('a repeated error is logged at once and then once a minute, with its count', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const repeats = new RepeatedErrors()
  const lines: object[] = []
  const log = (fields: object): void => repeats.log(fields, 'failed', (line) => lines.push(line))

  for (const job of [1, 2, 3]) log({ job, error: 'MISCONF no space' })
  for (const cluster of ['main', 'lab']) log({ cluster, error: 'timeout' })
  vi.advanceTimersByTime(120_000)
  log({ job: 4, error: 'MISCONF no space' })

  expect(lines).toEqual([
    { job: 1, error: 'MISCONF no space' },
    { cluster: 'main', error: 'timeout' },
    { cluster: 'lab', error: 'timeout' },
    { job: 3, error: 'MISCONF no space', repeats: 2 },
    { job: 4, error: 'MISCONF no space' },
  ])
})

import { expect, test } from 'vitest'
import { strings } from '../../../../src/app/runtime.ts'
import { createTranslate } from '../../../../src/core/language.ts'
import type { StartedGuest, StartReport } from '../../../../src/features/power/start/report.ts'
import { describeReport } from '../../../../src/features/power/start/result-card.ts'
import { startTexts } from '../../../../src/features/power/start/texts.ts'

type Writer = Parameters<typeof describeReport>[1]

const writer: Writer = {
  translate: createTranslate(startTexts.en.strings),
  strings: strings.en,
  job: { cluster: 'main' } as Writer['job'],
}

const makeGuest = (vmid: number, downtimeSeconds: StartedGuest['downtimeSeconds']): StartedGuest => ({
  vmid,
  kind: 'qemu',
  name: `vm${vmid}`,
  node: 'pve1',
  startup: {},
  isHaManaged: false,
  downtimeSeconds,
})

const emptyReport: StartReport = {
  missingNodes: [],
  ceph: { state: 'not-used', clearedFlags: [], keptFlags: [] },
  ha: 'untouched',
  running: [],
  moved: [],
  notRunning: [],
  gone: [],
  keptOff: [],
  unmanagedSids: [],
  stoppedAgain: [],
  stillRunning: [],
  unread: [],
  offVmidsOfMissingNodes: [],
}

test('of 10,000 guests the longest downtimes are listed, and the others are summed up', () => {
  const measured = Array.from({ length: 9999 }, (_, index) => makeGuest(101 + index, index + 1))

  const { table, fields } = describeReport(
    { ...emptyReport, running: [makeGuest(100, 'unknown'), ...measured] },
    writer,
  )

  expect(table?.rows).toHaveLength(20)
  expect(table?.rows[0]).toEqual(['vm10099 (10099)', '2 h 46 min'])
  expect(fields?.[0]?.value).toBe(
    'The 20 longest of 10000 are listed. The others that were measured: at most 2 h 46 min. Unknown for 1 guest.',
  )
})

test('many different failures give few warnings, and a button to finish', () => {
  const notRunning = Array.from({ length: 500 }, (_, index) => {
    const vmid = 100 + index
    return {
      ...makeGuest(vmid, 'unknown'),
      obstacle: { vmid, kind: 'failed' as const, why: `disk ${vmid} is missing` },
    }
  })

  const { title, warnings, actions } = describeReport({ ...emptyReport, notRunning }, writer)

  expect(title).toBe('Cluster main is only partly up: 0 of 500 guests are back')
  expect(warnings).toHaveLength(6)
  expect(actions).toMatchObject([{ line: 'cluster start' }])
})

import { expect, onTestFinished, test } from 'vitest'
import { setMonitorBlocked } from '../../../src/simulator/ceph/controls.ts'
import { addCeph, addCephGuests } from '../../../src/simulator/ceph-scenario.ts'
import { vanishGuest } from '../../../src/simulator/faults/guest-faults.ts'
import { readRecordings } from '../replay.ts'
import { StillLab } from '../still-lab.ts'

type Row = Record<string, unknown>

const recordings = readRecordings('power/fault.jsonl.gz')
const readRows = (call: string) =>
  (recordings.find(({ name }) => name === `fault.no-monitors.${call}`)!.body as { data: Row[] }).data
const withoutCommand = (error: unknown) => String(error).replace(/ -id .*'/, "'")

test('a VM that HA starts on a Ceph without monitors looks alive, as recorded, until its process ends', async () => {
  const lab = await StillLab.start()
  onTestFinished(() => lab.close())
  addCeph(lab.cluster)
  addCephGuests(lab.cluster)
  await lab.pass(60)

  const { node } = lab.place('pve1')
  const oldTaskCount = node.tasks.length
  for (const name of ['pve2', 'pve3']) setMonitorBlocked(lab.cluster, lab.place(name).node, true)
  vanishGuest(lab.cluster, 100)
  await lab.pass(100)

  const [start, ...others] = node.tasks.slice(oldTaskCount)
  expect(others).toEqual([])
  expect(start).toMatchObject({ type: 'qmstart', user: 'root@pam' })
  expect(withoutCommand(start!.exitstatus)).toBe(withoutCommand(readRows('tasks-later')[1]!.status))

  const { status, hastate, netin, netout, cpu } = readRows('resources').find(({ vmid }) => vmid === 103)!
  const listed = (await lab.call('GET', '/cluster/resources')).data as Row[]
  expect(listed.find(({ vmid }) => vmid === 100)).toMatchObject({ status, hastate, netin, netout, cpu })
  expect(node.config.ha.manager.service_status?.['vm:100']).toMatchObject({ state: 'started', running: 1 })

  await lab.pass(240)
  expect(node.tasks.slice(oldTaskCount).map(({ type }) => type)).toEqual(['qmstart', 'qmstart'])
})

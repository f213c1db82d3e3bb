/** The remaining states of a QDevice, and every card that names one. qdevice.test.ts has the rules. */
import { describe, expect, test } from 'vitest'
import { changeQdevice } from '../../../src/simulator/model/qdevice.ts'
import {
  basicCases,
  cases,
  expectTruePrediction,
  losses,
  node,
  say,
  startProcess,
  textOf,
  useQdevicePair,
} from './qdevice-pair.ts'

useQdevicePair()

const furtherCases = cases.filter((one) => !basicCases.includes(one))

test.each(furtherCases)(
  'impact and drill are right about $lost with server $server, pve1 $pve1, pve2 $pve2',
  expectTruePrediction,
)

describe.each(losses)('with the service ended on $survivor', ({ lost, survivor }) => {
  test('every card about votes names the node and the service', async () => {
    changeQdevice(node(survivor), 'qdevice-ended')
    startProcess()
    const health = await textOf('health votes')
    expect(health).toContain(`${survivor} has lost the QDevice`)
    expect(health).not.toMatch(/third node|Hide for good/)

    const finding = `corosync-qdevice is not running on ${survivor}`
    expect(await say('status')).toMatchObject({ state: 'warning', title: expect.stringContaining(finding) })
    const lines = ['quorum', 'impact', 'cluster info', 'doctor', `why ${survivor}`, `node status ${survivor}`]
    for (const line of [...lines, `node shutdown ${lost}`]) expect(await textOf(line), line).toContain(finding)
    expect((await say(`node update ${lost}`)).error?.code).toBe('update-loses-quorum')
  })
})

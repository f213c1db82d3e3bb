/** No command asks a dead node for the configurations of its guests, since each request would take seconds to fail. */
import { expect, test } from 'vitest'
import { createConfigReader } from '../../../src/cluster/guests/config/config-reader.ts'
import { openSite, type Site } from '../../guards/guard-case.ts'

async function openWithGuestsOnPve3(): Promise<Site> {
  const site = await openSite('cluster')
  for (let vmid = 300; vmid < 303; vmid++) site.addVm({ vmid, name: `vm${vmid}`, state: 'ha', keys: {} })
  await site.wait(30)
  return site
}

/** Returns a list to which the paths of later requests for pve3 are added. */
function recordRequests({ cluster }: Site): string[] {
  const paths: string[] = []
  const { intercept } = cluster
  cluster.intercept = (request, carryOut) => {
    if (request.path.startsWith('/nodes/pve3/')) paths.push(request.path)
    return intercept!(request, carryOut)
  }
  return paths
}

test('`impact` sends no request to a node that is offline', async () => {
  const site = await openWithGuestsOnPve3()
  await site.powerOff(3)
  const paths = recordRequests(site)

  for (const line of ['impact', 'impact Storage']) expect((await site.harness.say(line)).error).toBeUndefined()
  expect(paths).toEqual([])
})

test('a node that is still listed as online is asked only until a request fails', async () => {
  const site = await openWithGuestsOnPve3()
  const { guests, nodes } = await site.harness.reader.resources()
  await site.powerOff(3)
  const paths = recordRequests(site)

  const readConfig = createConfigReader(site.harness.reader, nodes, {})
  for (const guest of guests.filter(({ node }) => node === 'pve3')) {
    expect(await readConfig(guest)).toMatchObject({ reason: { kind: 'no-answer' } })
  }
  expect(paths).toHaveLength(1)
})

/** What every process knows of a node that joins or is removed. Each has a data folder of its own. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { removeMember } from '../../../src/simulator/system/join.ts'
import { visibleText } from '../../card-text.ts'
import { startLocalBot, startLocalWorker } from '../../fixtures/bot-and-worker.ts'
import { typeLine } from '../../fixtures/lab-tour.ts'
import { ownAddresses, TestInstallation, until } from '../../fixtures/test-installation.ts'
import { Chat } from '../../fixtures/web-chat.ts'
import { inWholeRun, isWholeRun } from '../../sample.ts'

const speed = 100
/** How many times more often than usual the workers poll for what their jobs wait for. */
const tempo = 10

async function openSite(scenario: 'empty' | 'cluster', pve: '8.4' | '9.2' = '9.2') {
  const installation = await TestInstallation.start({ scenario, pve, speed, ...ownAddresses() })
  onTestFinished(() => installation.close())
  const { sim, folder } = installation
  const tls = { ca: join(folder, 'ca.pem') }
  const { password } = sim.root
  const tokens = { read: sim.readToken, act: sim.token }
  const env = await installation.environment('members', {
    clusters: [{ name: 'main', endpoints: sim.endpoints.slice(0, 1), tokens, tls, root: { password }, poll: '500ms' }],
    hosts: sim.cluster.nodes.map(({ name }, i) => ({ name, endpoint: sim.endpoints[i], tls, password })),
    roles: [{ role: 'admin', who: ['web:admin', 'web:operator'] }],
    channels: [{ cluster: 'main', post: ['web:ops'] }],
  })
  const envOf = (name: string) => {
    mkdirSync(join(folder, name))
    return { ...env, LOG_LEVEL: 'silent', QUORUM_DATA: join(folder, name) }
  }

  const bot = await startLocalBot(envOf('bot'), {})
  const workers = [
    await startLocalWorker(envOf('worker'), { tempo }),
    await startLocalWorker(envOf('root'), { root: true, tempo }),
  ]
  onTestFinished(async () => void (await Promise.all([bot, ...workers].map((running) => running.close()))))

  const chat = new Chat(bot.web!)
  const succeed = async (line: string) => {
    const card = await typeLine(chat, line)
    expect(card.error, line).toBeUndefined()
    return card
  }
  const countKnown = (name: string) =>
    JSON.parse(readFileSync(join(folder, name, 'nodes/main.json'), 'utf8')).nodes.length
  // The limit is far below the minute after which each process would look by itself.
  const untilAllKnow = (count: number) =>
    until(() => ['bot', 'worker', 'root'].every((name) => countKnown(name) === count), `${count} nodes`, 15_000)
  return { cluster: sim.cluster, chat, succeed, untilAllKnow }
}

const withAddresses = test.skipIf(!ownAddresses())
/** For further stories of a join, each of which waits six real seconds for the old workers of pveproxy. */
const furtherJoin = test.skipIf(!ownAddresses() || !isWholeRun)

withAddresses('nodes that have just joined report the loss of the only configured one', async () => {
  const { cluster, chat, succeed, untilAllKnow } = await openSite('empty')
  for (const line of ['cluster create office', 'cluster join pve2', 'cluster join pve3']) await succeed(line)
  await untilAllKnow(3)

  cutPower(cluster, cluster.nodes[0]!)

  await chat.card(({ event }) => event?.kind === 'node.lost' && event.node === 'pve1', 'the incident', 'ops')
})

furtherJoin('a join names the storages that the node lacks, with commands that repair that', async () => {
  const { cluster, succeed } = await openSite('empty')
  const pve2 = cluster.nodes[1]!
  pve2.config.storages.delete('local-lvm')
  pve2.local.delete('local-lvm')
  pve2.pools = [{ kind: 'zfspool', name: 'rpool', total: 2 ** 40, datasets: ['rpool/data'] }]
  pve2.config.storages.set('local-zfs', {
    storage: 'local-zfs',
    type: 'zfspool',
    content: ['images'],
    shared: false,
    disable: false,
    options: { pool: 'rpool/data' },
  })
  await succeed('cluster create office')
  await succeed('storage add nas type:nfs server:172.16.1.20 export:/volume1/NASAccess nodes:pve1')

  const joined = await succeed('cluster join pve2 lose:yes')
  const lines = visibleText(joined).match(/(?<=`)storage [^`]+/g) ?? []
  expect(lines).toEqual([
    'storage add local-zfs type:zfspool pool:rpool/data content:images nodes:pve2',
    'storage update local-lvm nodes:pve1',
    'storage update nas nodes:pve1,pve2',
  ])
  for (const line of lines) await succeed(line)
})

furtherJoin('a join that has yet to make its certificate is not said to have failed', async () => {
  const { cluster, chat, succeed } = await openSite('empty')
  await succeed('cluster create office')
  const pve2 = cluster.nodes[1]!
  const holdClock = () => pve2.lacksCertificate && cluster.clock.setSpeed(0)
  cluster.listeners.add(holdClock)
  cluster.clock.setSpeed(2)
  const joining = succeed('cluster join pve2')
  await until(() => pve2.lacksCertificate, 'the vote')

  for (const line of ['cluster info', 'cluster join pve2 --explain', 'cluster join pve3 --explain'])
    expect((await chat.answerTo('operator', line, 'other')).error?.says, line).toMatch(/^pve2 is still joining/)
  const sentence = await chat.answerTo('admin', 'please add pve3 to the cluster', 'words')
  expect(visibleText(sentence)).not.toContain('ended with an error')

  cluster.listeners.delete(holdClock)
  cluster.clock.setSpeed(speed)
  await joining
})

withAddresses.for([['Quorum', '9.2'], ...inWholeRun(['pvecm', '8.4'])] as const)(
  'a drained node that %s has removed is forgotten, on %s',
  async ([remover, pve]) => {
    const { cluster, chat, succeed, untilAllKnow } = await openSite('cluster', pve)
    const [pve1, , pve3] = cluster.nodes
    const read = async (line: string) => visibleText(await typeLine(chat, line))
    const readHaConfig = () =>
      JSON.stringify(pve1!.config.ha, (_, value) => (value instanceof Map ? [...value] : value))
    if (pve === '9.2') await succeed('ha group create spare nodes:pve3,pve2')
    for (const line of [
      'vm create web1 node:pve3 start:true',
      'ha group create web nodes:pve3:2,pve2:1',
      'ha add web1 group:web',
      'drill schedule pve3 every month first tuesday 10:00',
      'node drain pve3',
      'ha group set web nodes:pve2',
      'oncall maintenance pve3',
      'node shutdown pve3',
    ])
      await succeed(line)
    await until(() => !pve3!.member, 'pve3 to be missed')
    expect(readHaConfig()).toContain('failback off')

    if (remover === 'Quorum') await succeed('cluster remove pve3 unplugged:yes')
    else removeMember(cluster, pve1!, 'pve3')
    await untilAllKnow(2)
    await until(() => readHaConfig().includes('"gone"'), 'HA to notice')

    for (const line of [
      'ha status',
      'health',
      'status',
      'down',
      'ha failback',
      'ha groups',
      'drill plan pve2',
      'drill overdue',
      'oncall maintenance',
    ])
      expect.soft(await read(line), line).not.toContain('pve3')
    expect((await typeLine(chat, 'drill skip')).error?.code).toContain('no-schedule')
    if (remover === 'pvecm') await succeed('node undrain pve3')
    expect(readHaConfig()).not.toContain('failback off')
  },
)

/** Joins that fail, and nodes that must not be removed, with simulated hosts. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openRoot } from '../../../src/app/worker/root.ts'
import { checkRemoval } from '../../../src/cluster/nodes/membership/leave-rules.ts'
import type { Config } from '../../../src/config.ts'
import { UserError } from '../../../src/core/errors.ts'
import { Secret } from '../../../src/core/secret.ts'
import { PveError } from '../../../src/proxmox/errors/errors.ts'
import { explain } from '../../../src/proxmox/explain.ts'
import { QdeviceMemory } from '../../../src/proxmox/http/qdevice-memory.ts'
import type { ProxmoxRoot, ProxmoxWriter, RootAccess } from '../../../src/proxmox/port.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import type { SimNode } from '../../../src/simulator/model/model.ts'
import { formCluster } from '../../../src/simulator/system/hosts.ts'
import { toMessageError } from '../../../src/syntax/error-message.ts'
import { runJob } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness, strings } from '../../commands/fixtures/harness.ts'
import { loadRecordings } from '../../simulator/replay.ts'

/** The error as people read it, after checking that it has no unfilled places. */
function textsOf(error: unknown, language: 'en' | 'es') {
  if (!(error instanceof UserError)) throw error
  const { code, says, hint } = toMessageError(strings[language], undefined, error, { job: 'j-1' })
  expect(`${says} ${hint}`).not.toMatch(/\{[a-z]\w*\}/i)
  return { code, says, hint }
}

const errorFrom = (work: Promise<unknown>) =>
  work.then(
    () => undefined,
    (error: unknown) => error,
  )

/** The port with some of its methods replaced. */
const withAnswers = <P extends object>(port: P, answers: Partial<P>): P =>
  new Proxy(port, {
    get(target, name) {
      const own = (name in answers ? answers : target) as Record<PropertyKey, unknown>
      const value = own[name]
      return typeof value === 'function' ? value.bind(own) : value
    },
  })

/** A cluster of one node, and two hosts in no cluster, with root's access to all three. */
async function openSite() {
  const harness = await CommandHarness.open({ scenario: 'empty', speed: 50 })
  const { nodes } = harness.sim.cluster
  formCluster(nodes.slice(0, 1), 'pvecluster')
  const password = new Secret(harness.sim.root.password)
  const hosts = nodes.map(({ name, certificate }, i) => ({
    name,
    endpoint: harness.sim.endpoints[i]!,
    password,
    tls: { fingerprints: [certificate.fingerprint] },
  }))
  const cluster = { name: 'main', endpoints: harness.sim.endpoints, tls: hosts[0]!.tls }
  const root = openRoot(
    { hosts, clusters: [cluster] } as unknown as Config,
    new Map(),
    { get: () => harness.proxmox },
    'main',
  )
  const host = (name: string): SimNode => nodes.find((node) => node.name === name)!
  const run = (name: string, by: RootAccess = root, more: object = {}) => {
    const job = { id: 'j-1', worker: 'cluster-join', payload: { host: name, lose: true }, node: 'pve1', since: 0 }
    return runJob(harness, job, undefined, { root: by, ...more } as never)
  }
  const join = (...asked: Parameters<typeof run>) => errorFrom(run(...asked))
  /** Root's access to this host, with some of its answers replaced. */
  const access = (name: string, answers: (real: ProxmoxRoot) => Partial<ProxmoxRoot>): RootAccess =>
    withAnswers(root, {
      open: (place, given) => {
        const real = root.open(place, given)
        return place.host === name ? withAnswers(real, answers(real)) : real
      },
    })
  return { harness, host, run, join, access }
}

describe('a join', () => {
  let site: Awaited<ReturnType<typeof openSite>>

  beforeAll(async () => {
    site = await openSite()
  })
  afterAll(() => site.harness.close())

  const recordings = loadRecordings()
  const dataOf = (name: string) =>
    (recordings.find((one) => one.name === name)?.body as { data: never } | undefined)?.data

  /** Answers the join of pve2 as a real host did. */
  const replayed = (name: string) =>
    site.access('pve2', () => ({
      joinCluster: async () =>
        (dataOf(name) as string | undefined) ?? 'UPID:pve2:000000D6:0004FA27:6B035955:clusterjoin::root@pam:',
      task: async (upid) => {
        const { exitstatus = 'Check if node may join a cluster failed!' } =
          (dataOf(`${name}.task-status-end`) as { exitstatus?: string } | undefined) ?? {}
        return { upid, node: 'pve2', type: 'clusterjoin', id: '', user: 'root@pam', starttime: 1, exit: exitstatus }
      },
      taskLog: async () => {
        const lines = ((dataOf(`${name}.task-log`) ?? []) as { t: string }[]).map(({ t }) => t)
        return { lines, total: lines.length }
      },
    }))

  test.each<[string, { code: string; en: RegExp; es: RegExp; hint: RegExp }]>([
    [
      'join.wrong-fingerprint',
      {
        code: 'join-fingerprint',
        en: /^pve1 shows another certificate than the one its cluster knows/,
        es: /^pve1 muestra otro certificado que el que conoce su clúster/,
        hint: /^`pvenode cert info` .*pve1.*cluster join pve2\)$/,
      },
    ],
    [
      'join.wrong-password',
      {
        code: 'root-password',
        en: /^Wrong root password for pve1\. Nothing was changed/,
        es: /^Contraseña de root incorrecta para pve1\. No se cambió nada/,
        hint: /quorum\.yaml/,
      },
    ],
    [
      'join.wrong-host',
      {
        code: 'join-unreachable',
        en: /^pve2 cannot reach pve1 at 10\.99\.0\.99:8006/,
        es: /^pve2 no alcanza a pve1 en 10\.99\.0\.99:8006/,
        hint: /^`ping 10\.99\.0\.99/,
      },
    ],
    [
      'join.link-not-local',
      {
        code: 'join-link-found',
        en: /^link0: pve2 has no network interface with the address 10\.99\.0\.77/,
        es: /^link0: pve2 no tiene ninguna interfaz de red con la dirección 10\.99\.0\.77/,
        hint: /^`ip -br address` .*cluster join pve2 link0:ADDRESS\)$/,
      },
    ],
    [
      'join.with-guest',
      {
        code: 'join-guests-found',
        en: /^pve2 has guests\./,
        es: /^pve2 tiene guests\./,
        hint: /^`vzdump --all/,
      },
    ],
  ])(
    '%s, as recorded on real hosts: the card has the cause and the next step',
    async (name, { code, hint, ...says }) => {
      const error = await site.join('pve2', replayed(name))
      for (const language of ['en', 'es'] as const) {
        const texts = textsOf(error, language)
        expect(texts.code).toBe(code)
        expect(texts.says).toMatch(says[language])
        expect(texts.hint).toMatch(hint)
      }
      expect((error as UserError).raw).toBeTruthy()
    },
  )

  test('a join with a token is refused, since Proxmox allows it to root only', () => {
    const { status, reason, method, path, body } = recordings.find(({ name }) => name === 'join.by-token')!
    const text = (body as { message: string }).message.trim()
    const error = new PveError({ method: method as 'POST', path }, { endpoint: '', status, reason, text, fields: {} })
    const refused = explain(error, { cluster: 'main', user: 'root@pam!tmp' })
    expect(textsOf(refused, 'en')).toMatchObject({ code: 'root-only', says: expect.stringContaining('root@pam') })
    expect(textsOf(refused, 'es').says).toContain('root@pam')
  })

  test('a host with another version is refused before anything is sent', async () => {
    const old = site.access('pve2', () => ({ nodeVersion: async () => '8.4.1' }))
    expect(textsOf(await site.join('pve2', old), 'es')).toMatchObject({
      code: 'join-version',
      says: expect.stringMatching(/^pve2 tiene Proxmox VE 8\.4\.1 y el clúster 9\./),
    })
    expect(site.host('pve2').tasks.filter(({ type }) => type === 'clusterjoin')).toEqual([])
  })

  interface Cut {
    joiner: string
    victim: string
    pollUntil?: (look: () => Promise<unknown>) => Promise<undefined>
  }

  /** Joins a host and cuts the power of a node as soon as the host is in the cluster's configuration. */
  async function cutInTheMiddle({ host, join, access, harness: { sim } }: typeof site, o: Cut) {
    const { joiner, victim, ...more } = o
    const isListed = () => host('pve1').config.corosync?.nodes.some(({ name }) => name === joiner)
    const by = access(joiner, (real) => ({
      joinCluster: async (request) => {
        const upid = await real.joinCluster(request)
        for (let i = 0; i < 120 && !isListed(); i++) await sim.cluster.clock.advance(0.25)
        cutPower(sim.cluster, host(victim))
        return upid
      },
    }))
    return join(joiner, by, more)
  }

  test('the host loses power during the join: the card says what is left and how to clean up', async () => {
    const error = await cutInTheMiddle(site, { joiner: 'pve2', victim: 'pve2' })
    const [en, es] = [textsOf(error, 'en'), textsOf(error, 'es')]
    expect(en.code).toMatch(/^join-(?:no-vote|half-done)$/)
    expect(en.says).toMatch(/^pve2 (?:was added to|is in)/)
    for (const { hint } of [en, es]) expect(hint).toMatch(/pvecm/)
    expect(site.host('pve1').config.corosync?.nodes).toHaveLength(2)
  })

  test('without quorum after that, no other host can join', async () => {
    const error = await site.join('pve3')
    expect(textsOf(error, 'en')).toMatchObject({ code: 'no-quorum', says: expect.stringContaining('pvecluster') })
    expect(textsOf(error, 'es').says).toContain('no tiene quórum')
    expect(site.host('pve3').tasks.filter(({ type }) => type === 'clusterjoin')).toEqual([])
  })

  test('the Proxmox task fails after the vote: the node gets its certificate, or the card has the commands for it', async () => {
    const { harness, host, join, access, run } = await openSite()
    host('pve2').failsJoin = true
    const locked = access('pve2', () => ({
      restartService: () => Promise.reject(new UserError('root-password', { place: 'pve2' })),
    }))
    const error = await join('pve2', locked)
    expect(textsOf(error, 'en')).toMatchObject({
      code: 'join-without-certificate',
      hint: expect.stringContaining('pvecm updatecerts && systemctl restart pveproxy'),
    })
    expect(textsOf(error, 'es').says).toMatch(/^pve2 tiene voto en pvecluster pero/)
    const other = await harness.say('cluster join pve3', 'admin')
    expect(other.error).toMatchObject({ code: 'node-without-certificate', hint: 'cluster join pve2' })
    expect((await harness.say('cluster join pve2', 'admin')).title).toContain('Complete the join of pve2')
    const { warnings } = await run('pve2')
    expect(warnings?.join()).toContain('wasRepaired')
    expect(host('pve2').lacksCertificate).toBeUndefined()
    expect((await harness.say('cluster join pve2', 'admin')).title).toBe('pve2 is already a member of pvecluster')
    await harness.close()
  })

  test('the member loses power during the join: the card says that no member has seen the vote', async () => {
    const other = await openSite()
    // One look is enough, since each request to the dead member waits for its timeout.
    const pollUntil = async (look: () => Promise<unknown>) => void (await look())
    const error = await cutInTheMiddle(other, { joiner: 'pve2', victim: 'pve1', pollUntil })
    await other.harness.close()
    expect(textsOf(error, 'en').code).toBe('join-no-vote')
    expect(textsOf(error, 'es').says).toContain('pve2')
  })
})

describe('a node cannot be removed', () => {
  let harness: CommandHarness
  const guest = { vmid: 105, kind: 'qemu', name: 'web', node: 'pve3', status: 'stopped' }

  beforeAll(async () => {
    harness = await CommandHarness.open({ speed: 50 })
  })
  afterAll(() => harness.close())

  const refused = async (answers: Partial<ProxmoxWriter> = {}) => {
    const error = await errorFrom(checkRemoval(withAnswers(harness.proxmox, answers), 'pve3'))
    return { en: textsOf(error, 'en'), es: textsOf(error, 'es') }
  }

  test('while it is online', async () => {
    const { en, es } = await refused()
    expect(en).toMatchObject({ code: 'leave-online', says: expect.stringContaining('pve3') })
    expect(es.says).not.toBe(en.says)
  })

  describe('while something depends on it', () => {
    beforeAll(async () => {
      const { cluster } = harness.sim
      const dead = cluster.nodes[2]!
      cutPower(cluster, dead)
      for (let i = 0; i < 60 && dead.member; i++) await cluster.clock.advance(1)
    })

    test.each<[string, Partial<ProxmoxWriter>, RegExp, RegExp]>([
      [
        'leave-guests',
        { resources: async () => ({ guests: [guest as never], nodes: [], storages: [] }) },
        /pve3.*105/,
        /node recover pve3/,
      ],
      [
        'leave-ha-alone',
        {
          haAffinities: async () => ({
            rules: [
              {
                rule: 'grupoHA',
                type: 'node-affinity',
                resources: ['vm:100'],
                strict: false,
                nodes: [{ node: 'pve3', priority: 1 }],
                disabled: false,
                unknownKeys: [],
                errors: {},
              },
            ],
          }),
        },
        /pve3.*grupoHA|grupoHA.*pve3/,
        /ha (?:unrule|prefer)/,
      ],
      [
        'leave-replication',
        {
          replicationPlans: async () => [
            { id: '100-0', guest: 100, target: 'pve3', source: undefined, isDisabled: false, isBeingRemoved: false },
          ],
        },
        /pve3.*100-0|100-0.*pve3/,
        /^cluster remove pve3 unplugged:yes replication:delete$/,
      ],
      [
        'leave-guests',
        { resources: async () => ({ guests: [{ ...guest, kind: 'lxc' } as never], nodes: [], storages: [] }) },
        /pve3.*105/,
        /node recover pve3/,
      ],
      ['leave-ceph', { cephNodes: async () => ['pve2', 'pve3'] }, /Ceph/, /ceph|https/],
      [
        'leave-qdevice',
        { qdevice: async () => ({ state: 'Connected' }), qdeviceMemory: new QdeviceMemory() },
        /QDevice/i,
        /qdevice/,
      ],
    ])('%s', async (code, answers, says, hint) => {
      const { en, es } = await refused(answers)
      expect([en.code, es.code]).toEqual([code, code])
      for (const texts of [en, es]) {
        expect(texts.says).toMatch(says)
        expect(texts.hint).toMatch(hint)
      }
    })

    test('and can be, once nothing does and two members report it as offline', async () => {
      const { witnesses, votes } = await checkRemoval(harness.proxmox, 'pve3')
      expect({ witnesses: witnesses.sort(), votes }).toEqual({ witnesses: ['pve1', 'pve2'], votes: 2 })
    })
  })
})

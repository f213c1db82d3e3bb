import { z } from 'zod'
import { inspectNewHost } from '../../src/cluster/nodes/membership/inspect-new-host.ts'
import { formatAddress, isNodeName } from '../../src/cluster/nodes/membership/join-address.ts'
import { type Membership, readMembership, readTargetCluster } from '../../src/cluster/nodes/membership/join-facts.ts'
import {
  chooseLinks,
  nameLinks,
  refuseUnfitCluster,
  refuseUnfitLinks,
  type TargetCluster,
} from '../../src/cluster/nodes/membership/join-rules.ts'
import { describeLinks, forEachLink, linkNames, linkOptions } from '../../src/cluster/nodes/membership/links.ts'
import type { NodeFacts } from '../../src/cluster/nodes/node-check.ts'
import { arg } from '../../src/core/args.ts'
import { answer, defineCommand, type Plan, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { spellNodeName } from '../../src/core/guests/find.ts'
import { reads } from '../../src/core/needs.ts'
import type { HostMeasurements } from '../../src/core/services.ts'
import type { JoinInfo } from '../../src/proxmox/replies/cluster.ts'
import clusterJoin from '../../workers/cluster/cluster-join.ts'
import clusterJoinAddress from '../../workers/cluster/cluster-join-address.ts'

/** Joins a host to the cluster, by its address or its name in quorum.yaml, or completes a join that ended with an error. */
export default defineCommand({
  aliases: { es: ['unir'] },
  role: 'admin',
  risk: 'endangers',
  needs: [reads.cluster, reads.nodes],
  workers: [clusterJoin, clusterJoinAddress],
  args: z.object({
    host: arg.text({ longest: 255 }),
    ...forEachLink(() => arg.text().optional()),
    lose: arg.boolean().prefault('no'),
    fingerprint: arg.text({ longest: 95 }).optional(),
  }),
  positionals: ['host'],
  mainArguments: ['fingerprint', 'lose'],
  text: {
    en: {
      summary: 'Join a host to the cluster',
      args: {
        host: 'Its address, such as 10.0.0.4, or its name under `hosts:` in quorum.yaml',
        ...forEachLink(
          (number) => `Address for link ${number}, if the cluster has it. Default: its address in that network`,
        ),
        lose: 'yes: users, tokens and storages that only this host has may be lost',
        fingerprint: 'With an address: SHA-256 of its certificate. Needed if the certificate is your own',
      },
      words: {
        title: 'Join {host} to cluster {cluster}',
        repair: 'Complete the join of {host} to cluster {cluster}',
        noCertificate:
          '{host} has a vote but no certificate, because its join ended with an error. The job restarts pveproxy on {host}, which creates the certificate.',
        clickRestart: 'On {host}: {host} → System → pveproxy → "Restart"',
        there: '{host} is already a member of {cluster}',
        member: 'Joins through',
        fingerprint: 'Fingerprint of {member}',
        hostFingerprint: 'Fingerprint of {host} before the join',
        endpoint: 'Address of the host',
        nodes: 'Nodes',
        links: 'Links',
        inNetwork: 'its address in the network of {range}',
        loses:
          'A join replaces the users, tokens and storages of {host} with those of the cluster. If {host} has others, the job stops and lists them, unless you give lose:yes.',
        looks:
          "The job checks {host} first: guests, version, clock, addresses and names. If it cannot join, nothing is changed and root's password of {member} is not used.",
        readOnly: 'The cluster is read-only for some seconds while {host} joins.',
        clickInfo: 'On {member}: Datacenter → Cluster → "Join Information" → "Copy Information"',
        clickJoin: 'On {host}: Datacenter → Cluster → "Join Cluster", paste it, type the password, then "Join"',
        compare: 'Compare the fingerprint of {host} before you agree. On its console: `pvenode cert info`',
        receives:
          "{host} receives root's password of {member}, and with it control of the whole cluster. The requester enters that password and the host's own outside of the chat.",
      },
      refusals: {
        'fingerprint-of-listed-host': {
          says: 'The certificate of {host} is set in quorum.yaml. fingerprint: works only with an address.',
          hint: 'cluster join {host}',
        },
      },
    },
    es: {
      summary: 'Unir un equipo al clúster',
      args: {
        host: 'Su dirección, como 10.0.0.4, o su nombre bajo `hosts:` en quorum.yaml',
        ...forEachLink(
          (number) =>
            `Dirección para el enlace ${number}, si el clúster lo tiene. Por defecto: la que tiene en esa red`,
        ),
        lose: 'yes: se pueden perder usuarios, tokens y almacenamientos que solo tiene este equipo',
        fingerprint: 'Con una dirección: SHA-256 de su certificado. Necesario si el certificado es propio',
      },
      words: {
        title: 'Unir {host} al clúster {cluster}',
        repair: 'Completar la unión de {host} al clúster {cluster}',
        noCertificate:
          '{host} tiene voto pero no certificado, porque su unión terminó con un error. El trabajo reinicia pveproxy en {host}, y eso crea el certificado.',
        clickRestart: 'En {host}: {host} → System → pveproxy → «Restart»',
        there: '{host} ya es miembro de {cluster}',
        member: 'Se une a través de',
        fingerprint: 'Huella digital de {member}',
        hostFingerprint: 'Huella digital de {host} antes de unirse',
        endpoint: 'Dirección del equipo',
        nodes: 'Nodos',
        links: 'Enlaces',
        inNetwork: 'su dirección en la red de {range}',
        loses:
          'Al unirse, los usuarios, tokens y almacenamientos de {host} se reemplazan por los del clúster. Si {host} tiene otros, el trabajo se detiene y los muestra, salvo que indiques lose:yes.',
        looks:
          'El trabajo revisa {host} primero: guests, versión, reloj, direcciones y nombres. Si no puede unirse, no se cambia nada y no se usa la contraseña de root de {member}.',
        readOnly: 'El clúster queda en solo lectura unos segundos mientras {host} se une.',
        clickInfo: 'En {member}: Datacenter → Cluster → «Join Information» → «Copy Information»',
        clickJoin: 'En {host}: Datacenter → Cluster → «Join Cluster», pégala, escribe la contraseña y luego «Join»',
        compare: 'Compara la huella digital de {host} antes de aceptar. En su consola: `pvenode cert info`',
        receives:
          '{host} recibe la contraseña de root de {member}, y con ella el control de todo el clúster. Quien lo solicita ingresa esa contraseña y la del equipo fuera del chat.',
      },
      refusals: {
        'fingerprint-of-listed-host': {
          says: 'El certificado de {host} se define en quorum.yaml. fingerprint: solo funciona con una dirección.',
          hint: 'cluster join {host}',
        },
      },
    },
  },
  phrases: {
    en: [
      '(add|join|add a new|add another) (node|server) (|to the cluster)',
      '(add|join|get|put) {name} to the cluster',
      '(add|join) {address}',
      'join {name}',
      'pvecm add',
      ['(add|join) (|node) {node}', 'host:{node}'],
      '(grow|expand) the cluster',
    ],
    es: ['(agregar|unir) un nodo al clúster'],
  },
  examples: [
    { say: 'cluster join pve2', answers: true },
    { say: 'cluster join pve9', refuses: 'unknown-host' },
    { say: 'cluster join https://10.0.0.4:8006/api2', refuses: 'join-bad-address' },
  ],
  async plan(context) {
    const { args, proxmox, cluster: clusterName, say, services, asker, signal } = context
    const { fingerprint, ...options } = args
    const host = spellNodeName(services.hosts, args.host)
    const known = services.hosts.find(({ name }) => name === host)
    const given = linkNames.map((name) => args[name])
    if (!known && !isNodeName(host)) return planByAddress()

    const o = { signal, avoid: [host] }
    const membership = await readMembership(proxmox, host, o)
    if (membership?.online && membership.votes > 0) {
      if ((await proxmox.nodeWithoutCertificate(o)) === host) return repair(membership)
      return answer({ title: say('there', { host, cluster: membership.cluster }), state: 'ok' })
    }
    if (!known) {
      const hosts = services.hosts.map(({ name }) => name).join(', ') || services.words[asker.language].say.none
      throw new Refused('unknown-host', { given: host, hosts })
    }
    if (fingerprint !== undefined) throw new Refused('fingerprint-of-listed-host', { host })

    const [target, info] = await Promise.all([readTargetCluster(proxmox, o), proxmox.joinInfo(undefined, o)])
    refuseUnfitCluster(target)
    refuseUnfitLinks(host, target, given)
    const isListed = target.members.includes(host)
    const measured = isListed ? undefined : await services.measureHosts(clusterName, [host], signal)

    const plan = describeJoin(host, target, info, planAddresses(host, target, given, measured))
    return run(clusterJoin.job({ ...options, host }), {
      ...plan,
      shows: [{ name: say('endpoint'), value: known.endpoint }, ...plan.shows],
      warnings: [say('looks', { host, member: target.member }), ...plan.warnings],
    })

    /** The address and the fingerprint are in the payload, so the agreement holds only for this certificate. */
    async function planByAddress(): Promise<Plan> {
      const { newHost, target, info } = await inspectNewHost(context, { address: args.host, fingerprint, links: given })
      const address = formatAddress(newHost.endpoint)

      const plan = describeJoin(address, target, info, planAddresses(address, target, given, undefined))
      const values = { host: address, member: target.member }
      return run(clusterJoinAddress.job({ ...options, ...newHost }), {
        ...plan,
        approval: 'access',
        // The member's own fingerprint is left out, so that nobody compares the wrong one.
        shows: [
          { name: say('hostFingerprint', values), value: newHost.fingerprint },
          ...plan.shows.filter(({ name }) => name !== say('fingerprint', values)),
        ],
        warnings: [say('compare', values), say('receives', values), ...plan.warnings],
      })
    }

    /** @param addresses of the host on each link, where they are known */
    function describeJoin(
      host: string,
      target: TargetCluster,
      info: JoinInfo | undefined,
      addresses: readonly (string | undefined)[],
    ) {
      const { name: cluster, member, members } = target
      const entry = info?.members.find(({ name }) => name === member)
      const shownLinks = target.links.map(
        ({ address, cidr }, i) => addresses[i] ?? say('inNetwork', { range: cidr ?? address }),
      )
      const placeholders = addresses.map((address) => address ?? 'ADDRESS')
      const flags = linkOptions(nameLinks(target, placeholders))

      const warnings: string[] = []
      if (!args.lose) warnings.push(say('loses', { host }))
      if (members.length === 1) warnings.push(say('readOnly', { host }))

      return {
        title: say('title', { host, cluster }),
        node: member,
        shows: [
          { name: say('member'), value: `${member} (${entry?.address ?? entry?.links[0] ?? ''})` },
          { name: say('fingerprint', { member }), value: entry?.fingerprint ?? '' },
          { name: say('links'), value: describeLinks(nameLinks(target, shownLinks)) },
          { name: say('nodes'), value: `${members.length} → ${members.length + 1}` },
        ],
        warnings,
        explain: {
          shell: [
            `pvecm add ${entry?.address ?? member}${flags} --fingerprint ${entry?.fingerprint ?? ''}   # ${host}`,
          ],
          clicks: [say('clickInfo', { member }), say('clickJoin', { host })],
        },
        // Not the members: several hosts can be ordered to join, one after the other.
        state: { cluster },
      }
    }

    /** The host already has a vote but no certificate: the job only creates the certificate. */
    function repair({ cluster, by }: Membership) {
      // The restart needs root's password and the address from quorum.yaml.
      if (!known) throw new Refused('join-without-certificate', { host, cluster })
      return run(clusterJoin.job({ host, lose: false }), {
        title: say('repair', { host, cluster }),
        node: by,
        shows: [],
        warnings: [say('noCertificate', { host })],
        explain: {
          shell: [`pvecm updatecerts && systemctl restart pveproxy pvedaemon   # ${host}`],
          clicks: [say('clickRestart', { host })],
        },
      })
    }
  },
})

/**
 * The host's address for each link of the cluster. Without a root worker that has its password, only the given ones are
 * known, and the job chooses the others.
 * @throws Refused if the root worker does not trust the host, or as `chooseLinks`
 */
function planAddresses(
  host: string,
  target: TargetCluster,
  given: readonly (string | undefined)[],
  measured: HostMeasurements | undefined,
): (string | undefined)[] {
  const facts = (measured?.hosts as readonly NodeFacts[] | undefined)?.find(({ name }) => name === host)
  if (facts?.standalone === 'other-certificate') throw new Refused('root-untrusted', { node: host })

  // The measurement has no IPv6 addresses, and no names.
  const isIpv4 = (address: string | undefined): boolean => address === undefined || /^[\d.]+$/.test(address)
  const isComparable = given.every(isIpv4) && target.links.every(({ address }) => isIpv4(address))
  if (!facts?.interfaces || !isComparable) return target.links.map(({ number }, index) => given[number ?? index])

  const addresses = facts.interfaces.flatMap(({ cidr }) => (cidr ? [{ address: cidr.replace(/\/.*/, ''), cidr }] : []))
  return chooseLinks({ name: host, addresses }, target, given)
}

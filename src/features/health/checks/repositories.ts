/**
 * Health check that finds nodes that don't get Proxmox updates because of their APT repositories: a repository file is
 * malformed, no Proxmox VE repository is enabled, or the enterprise repository is used without its paid subscription.
 *
 * For the last two, the suggested fix switches to the free `no-subscription` repository.
 */
import { readRepositoryVerdict } from '../../../cluster/hosts/packages/repositories.ts'
import { quote } from '../../../core/observed.ts'
import { type Check, defineFindingKind, finding, findingWithFix } from '../check.ts'

const fixMany = (nodes: string[]): string => `node set ${nodes.join(',')} repository:no-subscription`

const malformed = defineFindingKind({
  id: 'repository-malformed',
  severity: 'warning',
  en: { says: '{node} cannot read the repository file {path}: {error}.', advice: 'Correct the file on the node.' },
  es: {
    says: '{node} no puede leer el archivo de repositorios {path}: {error}.',
    advice: 'Corrige el archivo en el nodo.',
  },
})
const unsubscribed = defineFindingKind({
  id: 'repository-unsubscribed',
  severity: 'warning',
  fixMany,
  en: {
    says: '{node} uses an enterprise repository without an active subscription, so its updates fail.',
    saysOfMany: 'Updates fail on {names}: enterprise repository without a subscription.',
    button: 'Use no-subscription',
  },
  es: {
    says: '{node} usa un repositorio enterprise sin suscripción activa, así que sus actualizaciones fallan.',
    saysOfMany: 'Las actualizaciones fallan en {names}: repositorio enterprise sin suscripción.',
    button: 'Usar no-subscription',
  },
})
const missing = defineFindingKind({
  id: 'repository-missing',
  severity: 'warning',
  fixMany,
  en: { says: '{node} has no Proxmox VE repository enabled.', button: 'Use no-subscription' },
  es: { says: '{node} no tiene activado ningún repositorio de Proxmox VE.', button: 'Usar no-subscription' },
})

export const repositories: Check = {
  id: 'repositories',
  title: { en: 'Repositories', es: 'Repositorios' },
  kinds: [malformed, unsubscribed, missing],
  async checkNode({ proxmox }, node) {
    const verdict = await readRepositoryVerdict(proxmox, node)
    if (verdict.state === 'working') return []
    if (verdict.state === 'malformed') {
      return verdict.errors.map(({ path, error }) =>
        finding(malformed, `${node}${path}`, { node, path, error: quote(error) }),
      )
    }

    const kind = verdict.state === 'missing' ? missing : unsubscribed
    return [findingWithFix(kind, node, { node }, fixMany([node]))]
  },
}

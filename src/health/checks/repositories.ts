import { type Check, finding, type Kind, quote } from '../check.ts'

const malformed: Kind = {
  id: 'repository-malformed',
  severity: 'warning',
  en: { says: '{node} cannot read the repository file {path}: {error}.', advice: 'Correct the file on the node.' },
  es: {
    says: '{node} no puede leer el archivo de repositorios {path}: {error}.',
    advice: 'Corrige el archivo en el nodo.',
  },
}
const unsubscribed: Kind = {
  id: 'repository-unsubscribed',
  severity: 'warning',
  en: {
    says: '{node} uses an enterprise repository without an active subscription, so its updates fail.',
    button: 'Use no-subscription',
  },
  es: {
    says: '{node} usa un repositorio enterprise sin suscripción activa, así que sus actualizaciones fallan.',
    button: 'Usar no-subscription',
  },
}
const missing: Kind = {
  id: 'repository-missing',
  severity: 'warning',
  en: { says: '{node} has no Proxmox VE repository enabled.', button: 'Use no-subscription' },
  es: { says: '{node} no tiene activado ningún repositorio de Proxmox VE.', button: 'Usar no-subscription' },
}

/** Mirrors count too. Ceph has repositories of its own on the same servers. */
const isOfProxmoxVe = (uri: string): boolean => /pve|proxmox/i.test(uri) && !/ceph|pbs/i.test(uri)

export const repositories: Check = {
  id: 'repositories',
  title: { en: 'Repositories', es: 'Repositorios' },
  kinds: [malformed, unsubscribed, missing],
  async checkNode({ proxmox }, node) {
    const { errors, enabledUris } = await proxmox.aptSources(node)
    if (errors.length > 0)
      return errors.map(({ path, error }) => finding(malformed, `${node}${path}`, { node, path, error: quote(error) }))
    const fix = `node set ${node} repository:no-subscription`
    if (!enabledUris.some(isOfProxmoxVe)) return [{ ...finding(missing, node, { node }), fix }]
    const usesEnterprise = enabledUris.some((uri) => uri.startsWith('https://enterprise.proxmox.com/'))
    if (!usesEnterprise || (await proxmox.subscription(node)) === 'active') return []
    return [{ ...finding(unsubscribed, node, { node }), fix }]
  },
}

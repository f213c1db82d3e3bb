import { lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './children.mjs'

/**
 * For `npm install -g GIT_URL`, npm prepares a temporary clone with a second npm, which inherits `-g` and links the clone
 * into the global folder. The package would be unpacked through that link and deleted with the clone, so the link is
 * replaced by a folder. The `bundleDependencies` of package.json make npm wait for this before it unpacks any dependency there.
 * @param {NodeJS.ProcessEnv} env
 * @returns {void}
 */
export function unlinkTemporaryClone(env) {
  const isPreparingClone = Boolean(env._PACOTE_NO_PREPARE_)
  if (!isPreparingClone || !env.npm_config_global_prefix) return
  const installed = join(env.npm_config_global_prefix, 'lib/node_modules/quorum')
  if (!lstatSync(installed, { throwIfNoEntry: false })?.isSymbolicLink()) return
  if (realpathSync(installed) !== realpathSync(root)) return
  unlinkSync(installed)
  mkdirSync(installed)
}

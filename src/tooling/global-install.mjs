/** A workaround that makes `npm install -g GIT_URL` work for this package. It runs as part of the `prepare` script. */
import { lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './children.mjs'

/**
 * Replaces the global symlink to npm's temporary clone with an empty folder. Does nothing in any other kind of install.
 *
 * To install from Git, npm prepares a temporary clone by running a second npm, which inherits `-g` and links the clone
 * into the global folder. The package would then be unpacked through that link, and deleted along with the clone. The
 * `bundleDependencies` in `package.json` make npm wait for us before it unpacks any dependency there.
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

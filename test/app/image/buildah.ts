/**
 * Builds the project's Dockerfile with buildah, for the tests of the container image. We assemble the base image from
 * this machine's own programs, so that no image has to be pulled.
 */
import { execFile } from 'node:child_process'
import { chmod, cp, mkdir, realpath } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import type { ContainerSetup, Launcher } from './dockerfile.ts'

/** The programs that the Dockerfile and the npm scripts need, besides Node and npm. */
const basePrograms = ['sh', 'env', 'find', 'gzip', 'install', 'ln', 'mkdir', 'mv', 'rm', 'tar']
const baseImage = 'localhost/quorum-test-base'
const image = 'localhost/quorum-test'

async function run(program: string, args: string[], env = process.env): Promise<string> {
  const { stdout } = await promisify(execFile)(program, args, { env })
  return stdout.trim()
}

const findProgram = async (name: string): Promise<string> => realpath(await run('sh', ['-c', `command -v ${name}`]))

/** Returns the paths of the shared libraries that the binaries depend on. */
async function listLibraries(binaries: string[]): Promise<Set<string>> {
  const libraries = new Set<string>()
  for (const binary of binaries) {
    // Ignore failures, because npm packages also ship addons for other platforms, which `ldd` can't read.
    const output = await run('ldd', [binary]).catch(() => '')
    // Take the path from lines such as `libc.so.6 => /lib/libc.so.6 (0x00007f…)`.
    for (const [path] of output.matchAll(/\/\S+(?= \(0x)/g)) libraries.add(path)
  }
  return libraries
}

/** `vfs` copies all files for each container. `overlay` avoids that, but some machines aren't allowed to mount it. */
type StorageDriver = 'overlay' | 'vfs'

export class Buildah {
  readonly #folder: string
  readonly #storageOptions: string[]
  readonly #env: NodeJS.ProcessEnv

  /** Keeps all images, containers and temporary files inside `folder`. */
  private constructor(folder: string, driver: StorageDriver) {
    this.#folder = folder
    const storage = join(folder, `storage-${driver}`)
    this.#storageOptions = ['--root', storage, '--runroot', `${storage}-run`, `--storage-driver=${driver}`]
    // With chroot isolation, buildah needs no container runtime, and containers use this machine's network.
    this.#env = { ...process.env, TMPDIR: folder, XDG_DATA_HOME: folder, BUILDAH_ISOLATION: 'chroot' }
  }

  /**
   * Creates the base image, falling back to the `vfs` driver if `overlay` fails.
   * @throws if buildah is missing or isn't allowed to create and run containers here
   */
  static async openWithBaseImage(folder: string, checkout: string): Promise<Buildah> {
    const open = async (driver: StorageDriver) => {
      const buildah = new Buildah(folder, driver)
      await buildah.#makeBaseImage(checkout)
      return buildah
    }
    return open('overlay').catch(() => open('vfs'))
  }

  #run(...args: string[]): Promise<string> {
    return run('buildah', [...this.#storageOptions, ...args], this.#env)
  }

  async #makeBaseImage(checkout: string): Promise<void> {
    const container = await this.#run('from', 'scratch')
    await this.#run('copy', container, await this.#collectBaseFiles(checkout), '/')

    const registry = await run('npm', ['config', 'get', 'registry'])
    const variables = [
      'PATH=/bin',
      'npm_config_cache=/npm-cache',
      'npm_config_prefer_offline=true',
      `npm_config_registry=${registry}`,
    ]
    // Pass on this machine's extra CA certificates, which a company's registry or proxy may require.
    const authorities = process.env.NODE_EXTRA_CA_CERTS
    if (authorities) {
      await this.#run('copy', '--chmod=644', container, await realpath(authorities), '/authorities.pem')
      variables.push('NODE_EXTRA_CA_CERTS=/authorities.pem')
    }
    await this.#run('config', ...variables.map((variable) => `--env=${variable}`), container)
    await this.#run('run', container, '--', 'ln', '-s', '/npm/bin/npm-cli.js', '/bin/npm')
    await this.#run('run', '--user=1000:1000', container, '--', 'npm', '--version')
    await this.#run('commit', '--rm', container, baseImage)
  }

  /** Copies Node, npm, `basePrograms` and the shared libraries they need into a folder, and returns its path. */
  async #collectBaseFiles(checkout: string): Promise<string> {
    const root = join(this.#folder, 'base')
    const add = (source: string, target: string) =>
      cp(source, join(root, target), { recursive: true, dereference: true })

    const programs = new Map([['node', process.execPath]])
    for (const name of basePrograms) programs.set(name, await findProgram(name))
    for (const [name, path] of programs) await add(path, `bin/${name}`)

    const addons = await run('find', [join(checkout, 'node_modules/'), '-name', '*.node'])
    for (const library of await listLibraries([...programs.values(), ...addons.split('\n')]))
      await add(library, library)

    await add(join(root, 'bin/env'), 'usr/bin/env')
    await add(dirname(dirname(await findProgram('npm'))), 'npm')
    await mkdir(join(root, 'tmp'))
    await chmod(join(root, 'tmp'), 0o1777)
    return root
  }

  /**
   * Builds the image, creates a container from it and returns how to run it. Packages come from this machine's npm
   * cache, or from its registry if the cache is missing a package or its metadata.
   */
  async build(checkout: string, setup: ContainerSetup): Promise<Launcher> {
    const cacheVolume = `--volume=${await run('npm', ['config', 'get', 'cache'])}:/npm-cache`
    await this.#run('build', '--pull-never', `--build-arg=BASE=${baseImage}`, cacheVolume, `--tag=${image}`, checkout)

    const { Entrypoint, Cmd } = JSON.parse(await this.#run('inspect', '--type=image', image)).OCIv1.config
    const container = await this.#run('from', '--pull-never', image)
    const options = Object.entries(setup.env).map(([name, value]) => `--env=${name}=${value}`)
    options.push(`--volume=${setup.configFolder}:/config:ro`)
    const start = ['buildah', ...this.#storageOptions, 'run', ...options, container, '--', ...Entrypoint]
    return { commandLine: (words = Cmd) => [...start, ...words], env: this.#env }
  }

  /**
   * Deletes all containers and images. Without root, their files belong to other user IDs, so only buildah can do it.
   */
  async removeImages(): Promise<void> {
    await this.#run('rm', '--all')
    await this.#run('rmi', '--all', '--force')
  }
}

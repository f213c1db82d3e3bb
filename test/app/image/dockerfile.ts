/**
 * Emulates a build of the project's Dockerfile for machines that can't run containers. The instructions run directly on
 * this machine, with a folder standing in for the root file system of each of the two stages.
 */
import { execFile } from 'node:child_process'
import { cp, mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'

interface Instruction {
  name: string
  text: string
}

/** Describes how to start Quorum from the built image. */
export interface Launcher {
  /** Returns the full command line. If `words` is omitted, it runs the image's default command. */
  commandLine(words?: string[]): string[]
  env: NodeJS.ProcessEnv
}

export interface ContainerSetup {
  /** The folder to mount at `/config`. */
  configFolder: string
  env: Record<string, string>
}

/** Parses the Dockerfile into one list of instructions per `FROM` stage. */
async function readStages(checkout: string): Promise<Instruction[][]> {
  const source = await readFile(join(checkout, 'Dockerfile'), 'utf8')
  const stages: Instruction[][] = []
  for (const [, name = '', text = ''] of source.replaceAll('\\\n', ' ').matchAll(/^([A-Z]+) (.+)$/gm)) {
    if (name === 'FROM') stages.push([])
    else stages.at(-1)?.push({ name, text })
  }
  return stages
}

/** Lists the paths in the build context. `.dockerignore` excludes everything and then allows each one with `!path`. */
async function listContext(checkout: string): Promise<string[]> {
  const rules = await readFile(join(checkout, '.dockerignore'), 'utf8')
  return [...rules.matchAll(/^!(.+)$/gm)].map(([, path]) => path!)
}

/** Rewrites the absolute paths in an instruction, so that `/quorum` becomes `ROOT/quorum`. */
const prefixAbsolutePaths = (root: string, text: string): string =>
  text.replaceAll(/(?<=^|[\s="])\/(?=\w)/g, `${root}/`)

async function runBuildStage(checkout: string, stage: Instruction[], root: string): Promise<void> {
  const context = await listContext(checkout)
  // Drop the `npm_*` variables of an enclosing `npm run`, except for the cache and registry. They would point this
  // stage's npm at the checkout.
  const variables = Object.entries(process.env).filter(([name]) => !/^npm_(?!config_(?:cache|registry)$)/.test(name))
  const env = { ...Object.fromEntries(variables), npm_config_prefer_offline: 'true' }
  let cwd = root

  for (const { name, text } of stage) {
    if (name === 'WORKDIR') {
      cwd = join(root, text)
      await mkdir(cwd, { recursive: true })
    } else if (name === 'COPY') {
      const sources = text.split(' ')
      const target = join(cwd, sources.pop()!)
      for (const path of context.filter((path) => sources.includes('.') || sources.includes(path))) {
        await cp(join(checkout, path), join(target, path), { recursive: true })
      }
    } else if (name === 'RUN') {
      await promisify(execFile)('sh', ['-c', prefixAbsolutePaths(root, text)], { cwd, env })
    } else {
      throw new Error(`${name} in the build stage is not supported without buildah`)
    }
  }
}

/** Runs the build stage and then applies the last stage's `COPY`, `ENV`, `ENTRYPOINT` and `CMD` instructions. */
export async function buildWithoutContainer(
  checkout: string,
  folder: string,
  setup: ContainerSetup,
): Promise<Launcher> {
  const [buildStage = [], lastStage = []] = await readStages(checkout)
  const buildRoot = join(folder, 'build-stage')
  const imageRoot = join(folder, 'last-stage')
  const textOf = (wanted: string): string => lastStage.find(({ name }) => name === wanted)!.text
  await runBuildStage(checkout, buildStage, buildRoot)

  const [, source = '', target = ''] = textOf('COPY').split(' ')
  await cp(join(buildRoot, source), join(imageRoot, target), { recursive: true, verbatimSymlinks: true })
  await cp(setup.configFolder, join(imageRoot, 'config'), { recursive: true })

  const assignments = prefixAbsolutePaths(imageRoot, textOf('ENV')).split(/\s+/)
  const imageEnv = Object.fromEntries(assignments.map((assignment) => assignment.split('=')))
  const entrypoint: string[] = JSON.parse(prefixAbsolutePaths(imageRoot, textOf('ENTRYPOINT')))
  return {
    commandLine: (words = JSON.parse(textOf('CMD'))) => [...entrypoint, ...words],
    env: { PATH: process.env.PATH, ...imageEnv, ...setup.env },
  }
}

import { execFile } from 'node:child_process'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePort } from '@windlass/interfaces/testing/free-ports'
import type { Certificate } from './certificate.ts'
import { startServer } from './started-server.ts'

interface User {
  readonly username: string
  readonly password: string
}

/** Starts a broker that requires TLS, a client certificate and the credentials of one user. */
export async function startSecuredBroker(options: {
  /** Folder with the classes of Kafka. */
  readonly classes: string
  readonly directory: string
  readonly certificate: Certificate
  readonly user: User
}): Promise<AsyncDisposable & { readonly broker: string }> {
  const { classes, directory, certificate, user } = options
  const { username, password } = user
  const [port, controllerPort] = [await freePort(), await freePort()]
  const [certificateText, keyText] = await Promise.all(
    [certificate.certificateFile, certificate.keyFile].map((file) => readFile(file, 'utf8')),
  )
  const keystore = join(directory, 'keystore.pem')
  const settings = join(directory, 'server.properties')
  await mkdir(join(directory, 'data'))
  await writeFile(keystore, `${keyText}${certificateText}`)
  const login = (kind: 'plain.Plain' | 'scram.Scram', users = '') =>
    `org.apache.kafka.common.security.${kind}LoginModule required username="${username}" password="${password}"${users};`
  const properties = {
    'process.roles': 'broker,controller',
    'node.id': '1',
    'controller.quorum.voters': `1@127.0.0.1:${controllerPort}`,
    listeners: `SASL_SSL://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
    'advertised.listeners': `SASL_SSL://localhost:${port}`,
    'listener.security.protocol.map': 'SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT',
    'controller.listener.names': 'CONTROLLER',
    'inter.broker.listener.name': 'SASL_SSL',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-512',
    'listener.name.sasl_ssl.plain.sasl.jaas.config': login('plain.Plain', ` user_${username}="${password}"`),
    'listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config': login('scram.Scram'),
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': keystore,
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': certificate.certificateFile,
    'ssl.client.auth': 'required',
    'log.dirs': join(directory, 'data'),
    'offsets.topic.replication.factor': '1',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'group.initial.rebalance.delay.ms': '0',
  }
  const lines = Object.entries(properties).map(([name, value]) => `${name}=${value}\n`)
  await writeFile(settings, lines.join(''))
  const java = (...last: string[]) => ['-Xmx512m', '-cp', join(classes, '*'), ...last]
  const scram = `SCRAM-SHA-512=[name=${username},password=${password}]`
  const format = ['format', '-t', 'MkU3OEVBNTcwNTJENDM2Qk', '-c', settings, '--add-scram', scram]
  await promisify(execFile)('java', java('kafka.tools.StorageTool', ...format))
  const server = await startServer({ command: 'java', arguments: java('kafka.Kafka', settings), ready: port })
  return { broker: `localhost:${port}`, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() }
}

/**
 * Classifies the names that Node.js gives to a program. `refusals.ts` refuses every name that is neither pure nor
 * simulated, also one that is missing here. Constants such as `Z_OK` need no entry. known-names.slow.test.ts fails if the
 * running Node.js has a name without one.
 */
import { internalBinding, internalModule } from './replace.ts';

/** Each list is separated by white space. A class has one entry for all its members, unless `OBJECTS` names it. */
export interface Names {
  /** These only compute, tell a fixed fact of the machine, or reach the outside through simulated names. */
  readonly pure?: string;
  /** The files beside this one replace them, or the native code below them. Some refuse a part of their calls. */
  readonly simulated?: string;
  /** These use real files, threads or clocks, or state that all threads of the harness share. */
  readonly refused?: string;
}

const ASSERT = `AssertionError Assert ok fail equal notEqual deepEqual notDeepEqual deepStrictEqual notDeepStrictEqual
  strictEqual notStrictEqual partialDeepStrictEqual match doesNotMatch throws rejects doesNotThrow doesNotReject ifError
  strict`;
const PATH = `resolve normalize isAbsolute join relative toNamespacedPath dirname basename extname format parse
  matchesGlob sep delimiter win32 posix _makeLong`;
const WEB_STREAMS = `ReadableStream ReadableStreamDefaultReader ReadableStreamBYOBReader ReadableStreamBYOBRequest
  ReadableByteStreamController ReadableStreamDefaultController TransformStream TransformStreamDefaultController
  WritableStream WritableStreamDefaultWriter WritableStreamDefaultController ByteLengthQueuingStrategy
  CountQueuingStrategy TextEncoderStream TextDecoderStream CompressionStream DecompressionStream`;
const PERFORMANCE_CLASSES = `Performance PerformanceEntry PerformanceMeasure PerformanceObserverEntryList
  PerformanceResourceTiming`;
const TIMERS = 'setTimeout clearTimeout setImmediate clearImmediate setInterval clearInterval';
const DNS: Names = {
  pure: 'getDefaultResultOrder setDefaultResultOrder getServers promises',
  simulated: `lookup Resolver setServers resolve resolve4 resolve6 resolveAny resolveCaa resolveCname resolveMx
    resolveNaptr resolveNs resolvePtr resolveSoa resolveSrv resolveTlsa resolveTxt reverse`,
  refused: 'lookupService',
};
const INSPECTOR: Names = {
  pure: 'url console',
  refused: 'open close waitForDebugger Session Network NetworkResources DOMStorage',
};
const UTIL: Names = {
  pure: `_errnoException _exceptionWithHostPort _extend callbackify convertProcessSignalToExitCode debug debuglog
    deprecate format styleText formatWithOptions getCallSites getSystemErrorMap getSystemErrorName getSystemErrorMessage
    inherits inspect isArray isDeepStrictEqual isPartialDeepStrictEqual markPromiseAsHandled promisify
    stripVTControlCharacters toUSVString transferableAbortSignal transferableAbortController aborted types parseEnv
    parseArgs TextDecoder TextEncoder MIMEType MIMEParams diff`,
  simulated: 'debounce throttle',
  refused: 'setTraceSigInt',
};
/** All three forms of `node:fs` have these. */
const FILE_CALLS = `access appendFile chmod chown copyFile cp glob lchmod lchown link lstat lutimes mkdir mkdtemp mkstemp
  open opendir readdir readFile readlink realpath rename rm rmdir stat statfs symlink truncate unlink utimes writeFile`;
const DESCRIPTOR_CALLS = `close exists fchmod fchown fdatasync fstat fsync ftruncate futimes openAsBlob read readv write
  writev`;
const withSync = (names: string): string => names.replaceAll(/\w+/g, '$& $&Sync');

/** A module that is `refused`, or is missing here, can be loaded. Each use of its exports is refused. */
export const MODULES: { readonly [id: string]: Names | 'refused' } = {
  _http_agent: { pure: 'Agent globalAgent hasPendingRead' },
  _http_client: { pure: 'ClientRequest' },
  _http_common: {
    pure: `_checkInvalidHeaderChar _checkIsHttpToken chunkExpression continueExpression freeParser methods parsers
      HTTPParser isLenient calculateLenientFlags prepareError`,
  },
  _http_incoming: { pure: 'IncomingMessage asciiEqualIgnoreCase getRawHeader readStart readStop' },
  _http_outgoing: {
    pure: `parseUniqueHeadersOption isValidHeaderName isValidHeaderValue validateHeaderName validateHeaderValue
      OutgoingMessage`,
  },
  _http_server: {
    pure: `STATUS_CODES Server ServerResponse setupConnectionsTracking storeHTTPOptions _connectionListener
      httpServerPreClose`,
  },
  _tls_common: { pure: 'SecureContext createSecureContext translatePeerCertificate' },
  _tls_wrap: { simulated: 'TLSSocket Server createServer connect' },
  assert: { pure: ASSERT },
  'assert/strict': { pure: ASSERT },
  async_hooks: {
    pure: `AsyncLocalStorage AsyncResource createHook executionAsyncId triggerAsyncId executionAsyncResource
      asyncWrapProviders`,
  },
  buffer: {
    pure: 'Buffer Blob transcode isUtf8 isAscii isLatin1 btoa atob constants INSPECT_MAX_BYTES resolveObjectURL',
    simulated: 'File',
  },
  child_process: {
    // Their refusals name the program.
    simulated: 'exec execFile execFileSync execSync fork spawn spawnSync',
    refused: 'ChildProcess _forkChild',
  },
  cluster: {
    pure: `_events _eventsCount _maxListeners domain isWorker isMaster isPrimary Worker workers settings
      schedulingPolicy setupPrimary setupMaster disconnect`,
    refused: 'fork',
  },
  console: {
    pure: `log info debug warn error dir time timeEnd timeLog trace assert clear count countReset group groupEnd table
      dirxml groupCollapsed Console profile profileEnd timeStamp context createTask _stdoutErrorHandler
      _stderrErrorHandler _ignoreErrors _times _stdout _stderr`,
  },
  constants: { pure: 'defaultCoreCipherList defaultCipherList' },
  crypto: {
    // OpenSSL draws keys, primes and paddings from the machine. The timing of a run does not depend on them.
    pure: `argon2Sync checkPrimeSync generateKeyPairSync generateKeySync generatePrimeSync hkdfSync pbkdf2Sync scryptSync
      createCipheriv createDecipheriv createDiffieHellman createDiffieHellmanGroup createECDH createHash createHmac
      createMac createPrivateKey createPublicKey createSecretKey createSign createVerify getCiphers getCipherInfo
      getCurves getDiffieHellman getHashes getMacs parsePKCS12 privateDecrypt privateEncrypt publicDecrypt publicEncrypt
      timingSafeEqual getFips fips hash Certificate Cipheriv Decipheriv DiffieHellman DiffieHellmanGroup ECDH Hash Hmac
      KeyObject Sign Verify X509Certificate secureHeapUsed constants`,
    simulated: `argon2 checkPrime generateKeyPair generateKey generatePrime hkdf pbkdf2 scrypt sign verify diffieHellman
      encapsulate decapsulate randomBytes randomFill randomFillSync randomInt randomUUID randomUUIDv7 getRandomValues
      prng pseudoRandomBytes rng webcrypto subtle`,
    refused: 'setEngine setFips',
  },
  dgram: { simulated: 'createSocket Socket' },
  diagnostics_channel: {
    pure: 'channel hasSubscribers subscribe tracingChannel unsubscribe boundedChannel Channel BoundedChannel',
  },
  dns: DNS,
  'dns/promises': DNS,
  domain: { pure: '_stack Domain createDomain create active' },
  events: {
    pure: `addAbortListener once on getEventListeners getMaxListeners listenerCount EventEmitter usingDomains
      captureRejectionSymbol captureRejections EventEmitterAsyncResource errorMonitor defaultMaxListeners
      setMaxListeners init`,
  },
  ffi: 'refused',
  fs: {
    pure: 'Dirent Stats Dir ReadStream WriteStream FileReadStream FileWriteStream _toUnixTimestamp constants promises',
    simulated: `${withSync(`${FILE_CALLS} ${DESCRIPTOR_CALLS}`)} mkdtempDisposableSync createReadStream
      createWriteStream watch watchFile unwatchFile Utf8Stream`,
  },
  'fs/promises': { pure: 'constants', simulated: `${FILE_CALLS} mkdtempDisposable watch` },
  http: {
    pure: `_connectionListener METHODS STATUS_CODES Agent ClientRequest IncomingMessage OutgoingMessage ServerResponse
      isValidHeaderName isValidHeaderValue validateHeaderName validateHeaderValue get request setMaxIdleHTTPParsers
      setGlobalProxyFromEnv websocketMask websocketUnmask maxHeaderSize globalAgent WebSocket CloseEvent MessageEvent`,
    simulated: 'Server createServer',
  },
  http2: {
    pure: `constants getDefaultSettings getPackedSettings getUnpackedSettings sensitiveHeaders Http2ServerRequest
      Http2ServerResponse`,
    simulated: 'connect createServer createSecureServer performServerHandshake',
  },
  https: { pure: 'Agent globalAgent get request', simulated: 'Server createServer' },
  inspector: INSPECTOR,
  'inspector/promises': INSPECTOR,
  module: {
    pure: `_stat _cache _pathCache _extensions globalPaths wrap wrapper isBuiltin _readPackage _findPath _nodeModulePaths
      _resolveLookupPaths createRequire _initPaths _preloadModules syncBuiltinESMExports Module registerHooks runMain
      constants findPackageJSON flushCompileCache getCompileCacheDir stripTypeScriptTypes findSourceMap SourceMap
      getSourceMapsSupport setSourceMapsSupport`,
    simulated: '_load _resolveFilename builtinModules enableCompileCache',
    // Its hooks run in a thread of their own.
    refused: 'register',
  },
  net: {
    pure: `_normalizeArgs BlockList SocketAddress isIP isIPv4 isIPv6 getDefaultAutoSelectFamily
      setDefaultAutoSelectFamily getDefaultAutoSelectFamilyAttemptTimeout setDefaultAutoSelectFamilyAttemptTimeout`,
    simulated: `_createServerHandle _TransferredBoundSocket BoundSocket connect createConnection createServer Server
      Socket Stream`,
  },
  os: {
    pure: 'arch endianness homedir platform tmpdir type userInfo machine constants devNull',
    simulated: `availableParallelism cpus freemem getPriority hostname loadavg networkInterfaces release setPriority
      totalmem uptime version`,
  },
  path: { pure: PATH },
  'path/posix': { pure: PATH },
  'path/win32': { pure: PATH },
  perf_hooks: {
    pure: `${PERFORMANCE_CLASSES} importHistogram constants`,
    simulated:
      'performance PerformanceMark PerformanceObserver monitorEventLoopDelay eventLoopUtilization createHistogram',
    refused: 'timerify createSlidingWindowHistogram',
  },
  process: {
    pure: `version versions arch platform release config features execPath argv0 title debugPort moduleLoadList _events
      _eventsCount _maxListeners domain _exiting exitCode ref unref getuid geteuid getgid getegid getgroups
      allowedNodeEnvironmentFlags emitWarning nextTick _tickCallback sourceMapsEnabled setSourceMapsEnabled
      _preload_modules noProcessWarnings mainModule`,
    simulated: `binding getBuiltinModule dlopen uptime hrtime _getActiveRequests _getActiveHandles getActiveResourcesInfo
      cpuUsage threadCpuUsage resourceUsage memoryUsage constrainedMemory availableMemory kill exit reallyExit abort
      _fatalException setUncaughtExceptionCaptureCallback hasUncaughtExceptionCaptureCallback stdin stdout stderr
      openStdin _rawDebug loadEnvFile umask chdir cwd env argv execArgv pid ppid report`,
    refused: `setuid seteuid setgid setegid setgroups initgroups execve _kill _linkedBinding finalization
      addUncaughtExceptionCaptureCallback _debugProcess _debugEnd _startProfilerIdleNotifier _stopProfilerIdleNotifier`,
  },
  punycode: { pure: 'version ucs2 decode encode toASCII toUnicode' },
  querystring: { pure: 'unescapeBuffer unescape escape stringify encode parse decode' },
  readline: {
    pure: 'clearLine clearScreenDown cursorTo moveCursor promises',
    simulated: 'Interface createInterface emitKeypressEvents',
  },
  'readline/promises': { pure: 'Readline', simulated: 'Interface createInterface' },
  repl: { pure: 'writer Recoverable isValidSyntax builtinModules _builtinLibs', refused: 'start REPLServer' },
  sea: { pure: 'isSea getAsset getRawAsset getAssetAsBlob getAssetKeys' },
  sqlite: 'refused',
  stream: {
    pure: `isDestroyed isDisturbed isErrored isReadable isWritable Readable Writable Duplex Transform PassThrough Stream
      duplexPair pipeline addAbortSignal finished destroy compose setDefaultHighWaterMark getDefaultHighWaterMark
      promises _isArrayBufferView _isUint8Array _uint8ArrayToBuffer`,
  },
  'stream/consumers': { pure: 'arrayBuffer blob buffer bytes text json' },
  'stream/promises': { pure: 'finished pipeline' },
  'stream/web': { pure: `${WEB_STREAMS} ReadableStreamTee` },
  string_decoder: { pure: 'StringDecoder' },
  sys: UTIL,
  test: 'refused',
  'test/reporters': 'refused',
  timers: { pure: 'promises', simulated: TIMERS },
  'timers/promises': { simulated: 'setTimeout setImmediate setInterval scheduler' },
  tls: {
    pure: `getCiphers getCertificateCompressionAlgorithms rootCertificates getCACertificates setDefaultCACertificates
      convertALPNProtocols checkServerIdentity createSecureContext SecureContext`,
    simulated: 'TLSSocket Server createServer connect',
  },
  trace_events: { simulated: 'getEnabledCategories', refused: 'createTracing' },
  tty: { simulated: 'isatty', refused: 'ReadStream WriteStream' },
  url: {
    pure: `Url parse resolve resolveObject format URL URLPattern URLSearchParams domainToASCII domainToUnicode
      pathToFileURL fileURLToPath fileURLToPathBuffer urlToHttpOptions`,
  },
  util: UTIL,
  'util/types': {
    pure: `isArgumentsObject isArrayBuffer isAsyncFunction isBigIntObject isBooleanObject isDate isExternal
      isGeneratorFunction isGeneratorObject isMap isMapIterator isModuleNamespaceObject isNativeError isNumberObject
      isPromise isProxy isRegExp isSet isSetIterator isSharedArrayBuffer isStringObject isSymbolObject isWeakMap isWeakSet
      isAnyArrayBuffer isBoxedPrimitive isArrayBufferView isDataView isTypedArray isUint8Array isUint8ClampedArray
      isUint16Array isUint32Array isInt8Array isInt16Array isInt32Array isFloat16Array isFloat32Array isFloat64Array
      isBigInt64Array isBigUint64Array isKeyObject isCryptoKey`,
  },
  v8: {
    pure: `cachedDataVersionTag Serializer Deserializer DefaultSerializer DefaultDeserializer serialize deserialize
      takeCoverage stopCoverage promiseHooks startupSnapshot isStringOneByteRepresentation`,
    simulated: 'getHeapStatistics getHeapSpaceStatistics getHeapCodeStatistics',
    refused: `getHeapSnapshot writeHeapSnapshot getCppHeapStatistics setFlagsFromString queryObjects GCProfiler
      setHeapSnapshotNearHeapLimit setHeapProfileNearHeapLimit startCpuProfile startHeapProfile`,
  },
  vm: {
    pure: 'createScript runInThisContext isContext compileFunction constants Module SourceTextModule SyntheticModule',
    simulated: 'Script createContext runInContext runInNewContext',
    refused: 'measureMemory',
  },
  wasi: 'refused',
  worker_threads: {
    pure: `isInternalThread markAsUncloneable markAsUntransferable isMarkedAsUntransferable moveMessagePortToContext
      receiveMessageOnPort setEnvironmentData getEnvironmentData`,
    simulated: `isMainThread MessagePort MessageChannel BroadcastChannel resourceLimits threadId threadName parentPort
      workerData locks`,
    refused: 'Worker postMessageToThread',
  },
  zlib: {
    pure: 'crc32 crc32c constants codes getMaxZipContentSize setMaxZipContentSize',
    simulated: `${withSync('deflate gzip deflateRaw unzip inflate gunzip inflateRaw')}
      ${withSync('brotliCompress brotliDecompress zstdCompress zstdDecompress')}
      Deflate Inflate Gzip Gunzip DeflateRaw InflateRaw Unzip BrotliCompress BrotliDecompress ZstdCompress ZstdDecompress
      createDeflate createInflate createDeflateRaw createInflateRaw createGzip createGunzip createUnzip
      createBrotliCompress createBrotliDecompress createZstdCompress createZstdDecompress`,
    // An entry takes its time from the real clock.
    refused: 'ZipEntry ZipFile ZipBuffer createZipArchive createZipArchiveSync zipFiles',
  },
};

/** What `process.binding` may return as it is. */
export const PURE_BINDINGS = new Set(['buffer', 'config', 'constants', 'icu', 'natives', 'util', 'uv']);

interface KnownObject extends Names {
  /** The objects that hold the members. */
  find(): readonly object[];
}

const { getPrototypeOf } = Object;
const globals = (...names: readonly string[]): object => names.reduce<object>(Reflect.get, globalThis);
const exported = (id: string, name: string): object => Reflect.get(Object(process.getBuiltinModule(id)), name);
const prototypeIn = (owner: object, name: string): object => Reflect.get(owner, name).prototype;

function withInherited(prototype: object | null): readonly object[] {
  return prototype === null || prototype === Object.prototype
    ? []
    : [prototype, ...withInherited(getPrototypeOf(prototype))];
}

const HANDLE = 'getAsyncId getProviderType getAsyncContextFrameForDebuggingOnly fd owner';

/** Globals, the members of those that reach the outside, and the native objects below `net`, `dgram` and `dns`. */
export const OBJECTS: { readonly [label: string]: KnownObject } = {
  globalThis: {
    find: () => [globalThis],
    pure: `Object Function Array Number parseFloat parseInt Infinity NaN undefined Boolean String Symbol Promise RegExp
      Error AggregateError EvalError RangeError ReferenceError SyntaxError TypeError URIError SuppressedError globalThis
      global JSON ArrayBuffer SharedArrayBuffer Uint8Array Int8Array Uint16Array Int16Array Uint32Array Int32Array
      BigUint64Array BigInt64Array Uint8ClampedArray Float16Array Float32Array Float64Array DataView Map BigInt Set
      Iterator WeakMap WeakSet Proxy Reflect DisposableStack AsyncDisposableStack decodeURI decodeURIComponent encodeURI
      encodeURIComponent escape unescape eval isFinite isNaN console Buffer Blob URLSearchParams URLPattern DOMException
      QuotaExceededError AbortController EventTarget TextEncoder TextDecoder queueMicrotask structuredClone atob btoa
      fetch FormData Headers Request Response MessageEvent CloseEvent ErrorEvent WebSocket Crypto CryptoKey SubtleCrypto
      Navigator Storage localStorage sessionStorage ${WEB_STREAMS} ${PERFORMANCE_CLASSES}`,
    simulated: `Date Temporal Intl Math Atomics WebAssembly WeakRef FinalizationRegistry process performance crypto
      navigator URL AbortSignal Event CustomEvent File BroadcastChannel MessageChannel MessagePort PerformanceMark
      PerformanceObserver ${TIMERS}`,
  },
  AbortSignal: { find: () => [AbortSignal], pure: 'abort any', simulated: 'timeout' },
  Atomics: {
    find: () => [Atomics],
    pure: 'load store add sub and or xor exchange compareExchange isLockFree notify pause',
    simulated: 'wait waitAsync',
  },
  crypto: { find: () => [getPrototypeOf(crypto)], simulated: 'subtle getRandomValues randomUUID' },
  'crypto.subtle': {
    find: () => [getPrototypeOf(crypto.subtle)],
    simulated: `encrypt decrypt sign verify digest generateKey deriveKey deriveBits importKey exportKey wrapKey unwrapKey
      getPublicKey encapsulateBits encapsulateKey decapsulateBits decapsulateKey`,
  },
  Date: { find: () => [Date], pure: 'parse UTC', simulated: 'now' },
  Intl: {
    find: () => [Intl],
    pure: `getCanonicalLocales supportedValuesOf NumberFormat Collator PluralRules RelativeTimeFormat ListFormat Locale
      DisplayNames Segmenter DurationFormat`,
    simulated: 'DateTimeFormat',
  },
  Math: {
    find: () => [Math],
    pure: `abs acos acosh asin asinh atan atanh atan2 ceil cbrt expm1 clz32 cos cosh exp floor f16round fround hypot imul
      log log1p log2 log10 max min pow round sign sin sinh sqrt tan tanh trunc`,
    simulated: 'random',
  },
  navigator: {
    find: () => [getPrototypeOf(navigator)],
    pure: 'language languages userAgent platform',
    simulated: 'hardwareConcurrency locks',
  },
  'navigator.locks': { find: () => [internalBinding('locks')], simulated: 'request query' },
  performance: {
    find: () => [getPrototypeOf(performance)],
    pure: `clearMarks clearMeasures clearResourceTimings getEntries getEntriesByName getEntriesByType toJSON
      setResourceTimingBufferSize markResourceTiming onresourcetimingbufferfull`,
    simulated: 'mark measure now timeOrigin eventLoopUtilization nodeTiming',
    refused: 'timerify',
  },
  'process.report': {
    find: () => [internalModule<{ readonly report: object }>('process/report').report],
    simulated: `getReport directory filename compact excludeNetwork excludeEnv signal reportOnFatalError reportOnSignal
      reportOnUncaughtException`,
    refused: 'writeReport',
  },
  scheduler: { find: () => [getPrototypeOf(exported('timers/promises', 'scheduler'))], simulated: 'wait yield' },
  Temporal: {
    find: () => [globals('Temporal')],
    pure: 'PlainDate PlainTime PlainDateTime ZonedDateTime Duration Instant PlainYearMonth PlainMonthDay',
    simulated: 'Now',
  },
  'Temporal.Now': {
    find: () => [globals('Temporal', 'Now')],
    pure: 'timeZoneId',
    simulated: 'instant plainDateTimeISO zonedDateTimeISO plainDateISO plainTimeISO',
  },
  URL: { find: () => [URL], pure: 'parse canParse revokeObjectURL', simulated: 'createObjectURL' },
  WebAssembly: {
    find: () => [globals('WebAssembly')],
    pure: `validate Module Instance Table Memory Global Tag JSTag Exception CompileError LinkError RuntimeError Suspending
      promising SuspendError`,
    simulated: 'compile instantiate compileStreaming instantiateStreaming',
  },
  'fs.Dir': {
    find: () => [prototypeIn(internalModule('fs/dir'), 'Dir')],
    simulated: 'path read readSync close closeSync entries',
  },
  'fs.FileHandle': {
    find: () => [prototypeIn(internalModule('fs/promises'), 'FileHandle')],
    simulated: `fd appendFile chmod chown datasync sync read readv readFile readLines stat truncate utimes write writev
      writeFile readableWebStream createReadStream createWriteStream`,
    refused: 'getAsyncId',
  },
  'fs.Stats': {
    find: () => withInherited(prototypeIn(internalModule('fs/utils'), 'Stats')),
    pure: `_checkModeProperty isDirectory isFile isBlockDevice isCharacterDevice isSymbolicLink isFIFO isSocket atime
      mtime ctime birthtime`,
    simulated: 'atimeInstant mtimeInstant ctimeInstant birthtimeInstant',
  },
  'net.Socket': {
    find: () => withInherited(prototypeIn(internalBinding('tcp_wrap'), 'TCP')),
    pure: `${HANDLE} onread _externalStream setBlocking`,
    simulated: `open bind bind6 listen connect connect6 getsockname getpeername setNoDelay setKeepAlive setTypeOfService
      getTypeOfService reset close ref unref hasRef asyncReset readStart readStop shutdown useUserBuffer writev
      writeBuffer writeAsciiString writeLatin1String writeUcs2String writeUtf8String bytesRead bytesWritten
      writeQueueSize isStreamBase hasPendingRead`,
  },
  'dgram.Socket': {
    find: () => [prototypeIn(internalBinding('udp_wrap'), 'UDP')],
    pure: HANDLE,
    simulated: `open bind bind6 connect connect6 disconnect send send6 recvStart recvStop getpeername getsockname
      addMembership dropMembership addSourceSpecificMembership dropSourceSpecificMembership setMulticastInterface
      setMulticastTTL setMulticastLoopback setBroadcast setTTL bufferSize getSendQueueSize getSendQueueCount close ref
      unref hasRef`,
  },
  'dns.Resolver': {
    find: () => [prototypeIn(internalBinding('cares_wrap'), 'ChannelWrap')],
    pure: 'getServers setLocalAddress',
    simulated: `getHostByAddr queryA queryAny queryAaaa queryCaa queryCname queryMx queryNaptr queryNs queryPtr querySrv
      querySoa queryTlsa queryTxt setServers cancel`,
  },
};

export const wordsIn = (...lists: readonly (string | undefined)[]): readonly string[] =>
  lists.join(' ').match(/\S+/g) ?? [];

/** Every function or prototype has these. */
const USUAL = 'length name prototype constructor';
const CONSTANT_NAME = /^(?:[A-Z](?:[A-Z_\d]|$)|k[A-Z])/;

export const isPrimitive = (value: unknown): boolean => Object(value) !== value;
export const isConstant = (name: string, value: unknown): boolean => CONSTANT_NAME.test(name) && isPrimitive(value);

/** The names of an object that are neither in these lists nor constants. */
export function namesBesides(owner: object, ...lists: readonly (string | undefined)[]): readonly string[] {
  const known = new Set(wordsIn(USUAL, ...lists));
  return Object.getOwnPropertyNames(owner).filter((name) => {
    if (known.has(name)) return false;
    const { get, value } = Object.getOwnPropertyDescriptor(owner, name) ?? {};
    return get !== undefined || !isConstant(name, value);
  });
}

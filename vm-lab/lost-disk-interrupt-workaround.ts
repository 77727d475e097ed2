/**
 * Works around a User-Mode Linux bug that occasionally loses a disk interrupt while the network is busy. The kernel
 * stores pending I/O events in a single array, so a concurrent event can overwrite the disk's event. A process that
 * waits for the disk, for example in fsync, then hangs until the next disk interrupt. This can take 5 s or more. At 500
 * pings per second, one disk request in 1,500 is affected.
 *
 * Each VM therefore starts an asynchronous disk read ten times per second. The interrupt of that read also wakes any
 * hanging process.
 */

/**
 * The Python program that reads the disk periodically. It uses asynchronous I/O (io_submit(2), with x86-64 syscall
 * numbers), because starting one thread per read would cost 10 % of a director's CPU.
 */
const PROGRAM = `import ctypes, mmap, os, struct, time

kernel = ctypes.CDLL(None, use_errno=True).syscall
IO_SETUP, IO_GETEVENTS, IO_SUBMIT, AT_ONCE = 206, 208, 209, 64

disk = os.open('/dev/ubdb', os.O_RDONLY | os.O_DIRECT)
page = ctypes.c_char.from_buffer(mmap.mmap(-1, 4096))
context = ctypes.c_ulong()
if kernel(IO_SETUP, AT_ONCE, ctypes.byref(context)) != 0:
    raise OSError(ctypes.get_errno(), 'io_setup')

# struct iocb: data, key, flags, opcode (0 reads), priority, file, buffer, bytes, offset, reserved, flags, eventfd
read = ctypes.create_string_buffer(struct.pack('=QIIHhIQQqQII', 0, 0, 0, 0, 0, disk, ctypes.addressof(page), 4096, 0, 0, 0, 0))
reads = (ctypes.c_void_p * 1)(ctypes.addressof(read))
ended = ctypes.create_string_buffer(32 * AT_ONCE)
at_once = (ctypes.c_long * 2)(0, 0)

while True:
    # refused while all of them are lost: the next request that ends brings them back
    kernel(IO_SUBMIT, context, ctypes.c_long(1), reads)
    kernel(IO_GETEVENTS, context, ctypes.c_long(0), ctypes.c_long(AT_ONCE), ended, at_once)
    time.sleep(0.1)
`;

const UNIT = `[Unit]
Description=Keeps the requests of this lab machine's disk from being forgotten
DefaultDependencies=no
After=systemd-remount-fs.service
Before=sysinit.target
Conflicts=shutdown.target

[Service]
ExecStart=/usr/bin/python3 -S -E /usr/local/lib/lab-disk.py
Restart=always
Nice=-10

[Install]
WantedBy=sysinit.target
`;

/** The contents of the files that this workaround adds to the image, keyed by path. */
export const DISK_HEARTBEAT_FILES: Readonly<Record<string, string>> = {
  '/usr/local/lib/lab-disk.py': PROGRAM,
  '/etc/systemd/system/lab-disk.service': UNIT,
};

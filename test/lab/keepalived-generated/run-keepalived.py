"""Starts keepalived with the configuration on stdin, and prints its two dumps and its IPVS table as JSON.

Run it in a new network namespace. The VRRP process and the checker run apart, so that their lines do not mix.
"""
import json, os, signal, subprocess, sys, tempfile, time

NETWORK = """link set lo up
link add eth0 up type veth peer name peer0
link add eth1 up type veth peer name peer1
link add last up type veth peer name peer2
address add 10.77.1.11/24 dev eth0
address add 10.77.1.31/24 dev eth0
"""
TIMEOUT_SECONDS = 30


def run(folder, option, last_line, command):
    """Returns keepalived's log and the output of the command, which runs when the dump is complete."""
    log = os.path.join(folder, option)
    pid_files = [word for flag in "prc" for word in (f"-{flag}", f"{log}.{flag}.pid")]
    with open(log, "w") as output:
        arguments = ["keepalived", f"--{option}", "-nldGR", "-f", f"{folder}/conf", *pid_files]
        process = subprocess.Popen(arguments, stdout=output, stderr=output, start_new_session=True)
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while last_line not in open(log).read() and process.poll() is None and time.monotonic() < deadline:
        time.sleep(0.01)
    if process.poll() is None:
        # The first check starts a second later, and would change the table.
        os.killpg(process.pid, signal.SIGSTOP)
    result = subprocess.run(command, shell=True, capture_output=True, text=True, check=True, timeout=TIMEOUT_SECONDS)
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()
    return open(log).read(), result.stdout


subprocess.run(["ip", "-batch", "-"], input=NETWORK, text=True, check=True, timeout=TIMEOUT_SECONDS)
with tempfile.TemporaryDirectory() as folder:
    text = sys.stdin.read()
    with open(f"{folder}/conf", "w") as conf:
        conf.write(text)
    checker, table, vrrp = "", "", ""
    if "virtual_server" in text:
        checker, table = run(folder, "check", "Activating BFD", "ipvsadm -Sn; echo ==; ipvsadm -Ln --thresholds")
    if "vrrp_instance" in text:
        vrrp, _ = run(folder, "vrrp", "Name = last", "true")
    timeouts = subprocess.check_output(["ipvsadm", "-L", "--timeout"], text=True, timeout=TIMEOUT_SECONDS)
    print(json.dumps({"checker": checker, "table": table, "vrrp": vrrp, "timeouts": timeouts}))

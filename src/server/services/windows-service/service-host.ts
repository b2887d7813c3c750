/**
 * The source code of the service host, a small program that connects the Windows service manager to
 * the server. It is written in C# 5, because Windows includes a compiler for that version.
 * `--service-install` compiles the host with the server's command line built in.
 *
 *   service manager ── start ──▶ host ── starts ──▶ `--service-run`
 *                   ── stop, shutdown ──▶ host ── named pipe ──▶ the server saves and exits
 *
 * (1) When Windows shuts down, it waits `SaveMs` for the host instead of the usual five seconds.
 * (2) If the server crashes, the host exits without notifying the service manager, so Windows
 *     restarts both. After a client's SHUTDOWN command, the service stays stopped.
 */
import { commandLine } from './command-line.ts';

export interface HostedServer {
  readonly name: string;
  /** The program and its arguments. */
  readonly words: readonly string[];
  /** The working directory. */
  readonly directory: string;
}

/** Returns the C# source as a string in which each character stands for one byte of UTF-8. */
export function hostSource({ directory, name, words }: HostedServer): string {
  const [program, ...args] = words;
  return `\
using System;
using System.Collections.Generic;
using System.ComponentModel;
using System.Diagnostics;
using System.IO;
using System.IO.Pipes;
using System.Reflection;
using System.Runtime.InteropServices;
using System.ServiceProcess;
using System.Threading.Tasks;

class Host : ServiceBase
{
    const string Id = ${literal(name)};
    const string Folder = ${literal(directory)};
    const string Program = ${literal(program)};
    const string Arguments = ${literal(commandLine(args))};
${body}`;
}

function literal(text: string): string {
  return `@"${text.replaceAll('"', '""')}"`;
}

const body = `
    const int SaveMs = 180000;
    const int StartMs = 30000;
    const int PollMs = 100;
    const int LinesMax = 20;
    // From winsvc.h.
    const int AcceptPreshutdown = 0x100;
    const int ControlPreshutdown = 15;
    const int ConfigPreshutdown = 7;

    readonly Queue<string> lines = new Queue<string>();
    Process server;
    volatile bool isStopping;

    static void Main(string[] args)
    {
        if (args.Length == 0) Run(new Host());
        else Register();
    }

    // Runs once, elevated, for the settings that sc.exe cannot change.
    static void Register()
    {
        int saveMs = SaveMs;
        using (ServiceController service = new ServiceController(Id))
        {
            if (!ChangeServiceConfig2(service.ServiceHandle, ConfigPreshutdown, ref saveMs))
                throw new Win32Exception();
        }
        if (!EventLog.SourceExists(Id)) EventLog.CreateEventSource(Id, "Application");
    }

    [DllImport("advapi32.dll", CharSet = CharSet.Unicode, SetLastError = true)]
    static extern bool ChangeServiceConfig2(SafeHandle service, int level, ref int info);

    Host()
    {
        ServiceName = Id;
        CanShutdown = true;
        // .NET has no public API for the preshutdown notification, which allows time to save.
        BindingFlags own = BindingFlags.Instance | BindingFlags.NonPublic;
        FieldInfo accepted = typeof(ServiceBase).GetField("acceptedCommands", own);
        if (accepted != null)
            accepted.SetValue(this, (int)accepted.GetValue(this) | AcceptPreshutdown);
    }

    protected override void OnStart(string[] args)
    {
        // A server whose host was killed still holds the port and the files.
        End(Find());
        RequestAdditionalTime(2 * StartMs);
        ProcessStartInfo start = new ProcessStartInfo(Program, Arguments);
        start.WorkingDirectory = Folder;
        start.UseShellExecute = false;
        start.CreateNoWindow = true;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        server = new Process();
        server.StartInfo = start;
        server.OutputDataReceived += Keep;
        server.ErrorDataReceived += Keep;
        server.Start();
        server.BeginOutputReadLine();
        server.BeginErrorReadLine();
        for (int ms = 0; ms < StartMs; ms += PollMs)
        {
            if (server.WaitForExit(PollMs)) throw new Exception(Report());
            using (Stream pipe = Find()) if (pipe != null) break;
        }
        server.Exited += Exited;
        server.EnableRaisingEvents = true;
    }

    protected override void OnStop()
    {
        isStopping = true;
        try
        {
            End(Find());
            if (!server.WaitForExit(StartMs)) server.Kill();
        }
        catch
        {
            isStopping = false;
            throw;
        }
    }

    protected override void OnShutdown()
    {
        Stop();
    }

    protected override void OnCustomCommand(int command)
    {
        if (command == ControlPreshutdown) Stop();
    }

    void Exited(object sender, EventArgs e)
    {
        if (isStopping) return;
        if (server.ExitCode != 0)
        {
            try { EventLog.WriteEntry(Report(), EventLogEntryType.Error); }
            catch (Exception) { }
            Environment.Exit(1);
        }
        Stop();
    }

    // Returns the running server's pipe, or null.
    static Stream Find()
    {
        NamedPipeClientStream pipe = new NamedPipeClientStream("starling-service-" + Id);
        try
        {
            pipe.Connect(0);
            return pipe;
        }
        catch (System.TimeoutException) { }
        catch (IOException) { }
        pipe.Dispose();
        return null;
    }

    // Asks the server to save and exit. The pipe closes when it has exited.
    void End(Stream pipe)
    {
        if (pipe == null) return;
        RequestAdditionalTime(SaveMs + StartMs);
        using (pipe)
        {
            pipe.WriteByte(1);
            Task closed = Task.Run(() =>
            {
                try { pipe.ReadByte(); }
                catch (IOException) { }
            });
            if (!closed.Wait(SaveMs)) throw new Exception("The server did not exit. " + Report());
        }
    }

    void Keep(object sender, DataReceivedEventArgs e)
    {
        if (e.Data == null) return;
        lock (lines)
        {
            lines.Enqueue(e.Data);
            if (lines.Count > LinesMax) lines.Dequeue();
        }
    }

    // The server's last lines of output, which include its log if there is no log file.
    string Report()
    {
        if (server != null && server.HasExited) server.WaitForExit();
        lock (lines) return "Server output:\\n" + string.Join("\\n", lines);
    }
}
`;

//! Tests the supervision of daemons of other packages.

use std::fs;

use super::*;

/// A host on which `boothd` is a shell script.
struct Host {
    root: tempfile::TempDir,
    service: Service,
}

impl Host {
    fn new(script: &str) -> Self {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("usr/sbin");
        fs::create_dir_all(&directory).unwrap();
        exec::files::write_program(&directory.join("boothd"), format!("#!/bin/sh\n{script}\n"))
            .unwrap();
        Self { root, service: Service::Booth("geo".into()) }
    }

    /// Runs `work` in a new pcsd, which is killed afterwards.
    fn with_pcsd<T>(&self, work: impl AsyncFnOnce(&ExternalServices) -> T) -> T {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let paths = Paths::under(Some(self.root.path().into()));
        let services = ExternalServices::new(paths, PathBuf::new());
        let result = runtime.block_on(async {
            services.resume().await;
            work(&services).await
        });
        runtime.shutdown_background();
        result
    }

    fn pid(&self) -> Option<i32> {
        let text = fs::read_to_string(self.root.path().join("run/systole/services/booth@geo"));
        text.ok()?.split(' ').next()?.parse().ok()
    }

    /// Kills the daemon and waits for its successor.
    async fn crash(&self) {
        let pid = self.pid().unwrap();
        let process = rustix::process::Pid::from_raw(pid).unwrap();
        rustix::process::kill_process(process, Signal::KILL).unwrap();
        let restarted = async {
            while self.pid() == Some(pid) {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(60), restarted).await.unwrap();
        assert!(self.pid().is_some());
    }
}

#[test]
fn a_service_is_restarted_after_a_crash_and_a_boot_but_not_after_a_stop() {
    let host = Host::new("exec sleep 100");
    let pid = host.with_pcsd(async |services| {
        services.control(&host.service, ServiceAction::Enable).await.unwrap();
        services.control(&host.service, ServiceAction::Start).await.unwrap();
        let pid = host.pid();
        services.control(&host.service, ServiceAction::Start).await.unwrap();
        assert_eq!(host.pid(), pid);
        host.crash().await;
        host.pid()
    });
    host.with_pcsd(async |services| {
        assert_eq!(host.pid(), pid, "the daemon is adopted");
        host.crash().await;
        services.control(&host.service, ServiceAction::Stop).await.unwrap();
    });
    host.with_pcsd(async |_| assert_eq!(host.pid(), None));
    fs::remove_dir_all(host.root.path().join("run")).unwrap();
    host.with_pcsd(async |services| {
        assert!(services.launcher.is_running(&host.service));
        services.control(&host.service, ServiceAction::Kill).await.unwrap();
    });
}

#[test]
fn a_missing_program_is_named_with_its_package() {
    let host = Host::new("");
    let error = host
        .with_pcsd(async |services| services.control(&Service::Qnetd, ServiceAction::Start).await);
    assert!(error.unwrap_err().to_string().contains("the package corosync-qnetd"));
}
